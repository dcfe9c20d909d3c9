#pragma once

#include "api/auth/authenticator.h"
#include "api/identity/service.h"
#include "http/router.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace belfry::api {

/// For the routes by which people join a tenant, sign in and manage their own account. The references outlive the router.
struct TeamParts {
    Authenticator& authenticator;
    IdentityService& service;
    int64_t session_ms = 0;
    std::string public_url;  // "" unless it is configured

    /// Where the request's browser finds the web UI, without a trailing slash.
    [[nodiscard]] std::string base_url(const http::Request& request) const {
        if (!public_url.empty()) return public_url;
        const bool is_encrypted = request.header("x-forwarded-proto") == "https";
        return fmt::format("{}://{}", is_encrypted ? "https" : "http", request.header("host"));
    }
};

void add_member_routes(http::Router& router, const TeamParts& parts);
void add_invitation_routes(http::Router& router, const TeamParts& parts);
void add_own_account_routes(http::Router& router, const TeamParts& parts);

/// One of http::TENANT_ROLES, in any letter case. "admin" means the tenant's admin.
[[nodiscard]] Result<std::string> parse_tenant_role(std::string_view text);
/// False if a user with this name could be mistaken for another user or for the server.
[[nodiscard]] bool is_name_available(const AccountIndex& accounts, std::string_view name);

}  // namespace belfry::api
