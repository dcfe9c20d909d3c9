#pragma once

#include "api/oidc/oidc_config.h"
#include "base/json.h"

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::api {

/// What the provider asserts about a user.
struct Claims {
    JsonView id_token;
    JsonView userinfo;  // null if it was not needed

    /// By name or dotted path; the ID token takes precedence.
    [[nodiscard]] std::vector<std::string> values(std::string_view claim) const;
};

/// A scalar, the elements of an array, or the keys of an object.
[[nodiscard]] std::vector<std::string> claim_values(const JsonView& claim);

using RolesByTenant = std::map<std::string, std::vector<std::string>>;
/// Applies all matching rules. Without a match, the error lists the values that the provider sent.
[[nodiscard]] Result<RolesByTenant> map_roles(const Claims& claims, const std::vector<OidcRoleRule>& rules);

/// A valid account name with room for a suffix. It is only a label: issuer and subject identify the user.
[[nodiscard]] std::string suggested_user_name(const Claims& claims, const OidcConfig& config);

}  // namespace belfry::api
