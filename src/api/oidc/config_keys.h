#pragma once

#include "schema/key.h"

namespace belfry::api {

struct OidcConfig;

[[nodiscard]] schema::Keys<OidcConfig> oidc_keys();

}  // namespace belfry::api
