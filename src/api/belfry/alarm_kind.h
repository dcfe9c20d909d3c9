#pragma once

#include "alarm/desk/definitions.h"
#include "catalog/changes.h"
#include "http/message.h"

namespace belfry::api {

/// Saves a definition that a route has parsed itself through the resource registry. One without an ID is new.
[[nodiscard]] Result<alarm::Definitions::Ptr> save_alarm(catalog::Changes& changes,
                                                         alarm::Definitions& definitions,
                                                         const http::Identity& author,
                                                         const catalog::AlarmDefinition& definition,
                                                         alarm::ChangeRules rules);

}  // namespace belfry::api
