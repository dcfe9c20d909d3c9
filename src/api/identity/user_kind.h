#pragma once

#include "api/identity/service.h"
#include "resource/kind.h"

namespace belfry::api {

/// Local users as a resource kind; defined beside their routes. `service` outlives it.
[[nodiscard]] resource::Kind user_kind(IdentityService& service);

}  // namespace belfry::api
