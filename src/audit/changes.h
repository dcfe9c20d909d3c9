#pragma once

#include "audit/log.h"
#include "catalog/catalog.h"

#include <string>
#include <vector>

namespace belfry::resource {
class Service;
}

namespace belfry::audit {

/// `Change::audit` for a change that is about to be written; empty for runtime state and built-in definitions.
[[nodiscard]] std::string entries_of_change(const catalog::Change& change,
                                            const catalog::Snapshot& before,
                                            const resource::Service& resources,
                                            Log& log);

/// Narrows a change between two JSON values to the members that differ, such as `panels[3].title`.
[[nodiscard]] std::vector<FieldChange> narrow_change(const FieldChange& change);

}  // namespace belfry::audit
