#pragma once

#include "api/identity/identity_config.h"
#include "api/oidc/oidc_config.h"
#include "base/result.h"

namespace belfry::api {

/// Does not contact the provider.
[[nodiscard]] Status check_oidc_config(const OidcConfig& config, const IdentityConfig& identity);

}  // namespace belfry::api
