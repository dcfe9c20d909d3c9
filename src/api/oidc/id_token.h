#pragma once

#include "base/json.h"
#include "base/result.h"

#include <cstdint>
#include <string_view>

namespace belfry::api {

struct ExpectedToken {
    std::string_view issuer;
    std::string_view client_id;
    std::string_view nonce;
    int64_t now_ms = 0;
};

/// Returns the claims of a valid ID token (OpenID Connect Core 1.0, section 3.1.3.7). `jwks` is the provider's key set.
[[nodiscard]] Result<JsonView> verify_id_token(std::string_view token,
                                               const JsonView& jwks,
                                               const ExpectedToken& expected);

}  // namespace belfry::api
