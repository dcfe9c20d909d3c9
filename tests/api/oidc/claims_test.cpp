#include "api/oidc/claims.h"

#include "api/oidc/config_check.h"

#include <doctest/doctest.h>

namespace belfry::api {
namespace {

Claims claims_from(std::string_view id_token, std::string_view userinfo = "null") {
    return {.id_token = *JsonView::parse(id_token), .userinfo = *JsonView::parse(userinfo)};
}

TEST_CASE("OIDC role rules find nested, namespaced and scalar claims") {
    const Claims claims =
        claims_from(R"({"realm_access":{"roles":["a"]},"https://x.example/roles":{"a":{}}})", R"({"hd":"a"})");
    for (const char* claim : {"realm_access.roles", "https://x.example/roles", "hd"}) {
        CHECK(map_roles(claims, {{.claim = claim, .value = "a", .role = "editor"}}).ok());
        CHECK_FALSE(map_roles(claims, {{.claim = claim, .value = "A", .role = "editor"}}).ok());
    }
}

TEST_CASE("OIDC role rules match only the email address that was verified") {
    const std::vector<OidcRoleRule> rules = {{.claim = "email", .value = "*@example.org", .role = "viewer"}};
    CHECK(map_roles(claims_from(R"({"email":"a@example.org","email_verified":"true"})"), rules).ok());
    CHECK_FALSE(map_roles(claims_from(R"({"email":"a@example.org.test","email_verified":true})"), rules).ok());
    CHECK_FALSE(
        map_roles(claims_from(R"({"email":"a@example.org"})", R"({"email":"b@b","email_verified":true})"), rules).ok());
}

TEST_CASE("OIDC user names fall back to the next usable claim") {
    CHECK(suggested_user_name(claims_from(R"({"preferred_username":"李","sub":"auth0|12"})"), {}) == "auth0_12");
    CHECK(suggested_user_name(claims_from(R"({"preferred_username":"José García","email":"j@b.c"})"), {}) == "j@b.c");
    CHECK(suggested_user_name(claims_from(R"({"preferred_username":"jose","email":"j@b.c"})"), {}) == "jose");
    CHECK(suggested_user_name(claims_from(R"({"preferred_username":"Zoë Ü"})"), {}) == "Zoe_U");
    CHECK(suggested_user_name(claims_from(R"({"preferred_username":"Łu\u0308c Weiß 李"})"), {}) == "Luc_Weiss");
}

TEST_CASE("OIDC rules cannot name an unknown role, or the server's admin in one tenant") {
    const auto accepts = [](const char* role) {
        const OidcConfig config{.issuer = "https://id.example/",
                                .client_id = "c",
                                .roles = {{.value = "v", .role = role, .tenant = "shop"}}};
        return check_oidc_config(config, {}).ok();
    };
    CHECK(accepts("tenant-admin"));
    CHECK_FALSE(accepts("admin"));
    CHECK_FALSE(accepts("veiwer"));
}

}  // namespace
}  // namespace belfry::api
