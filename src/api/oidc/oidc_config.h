#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace belfry::api {

/// Grants a role in a tenant to users whose claim has a value.
struct OidcRoleRule {
    std::string claim = "groups";  // a name, or a path such as realm_access.roles
    std::string value;             // a leading * matches any prefix
    std::string role;
    std::string tenant = "default";
};

struct OidcConfig {
    std::string issuer;  // "": single sign-on is disabled
    std::string client_id;
    std::string client_secret;
    std::string client_secret_file;
    std::string name = "SSO";
    std::vector<std::string> scopes = {"openid", "profile", "email"};
    std::string username_claim = "preferred_username";
    std::vector<OidcRoleRule> roles;
    std::string ca_file;
    int64_t timeout_ms = 5'000;
    int64_t session_lifetime_ms = 86'400'000;
    bool provider_logout = false;
};

}  // namespace belfry::api
