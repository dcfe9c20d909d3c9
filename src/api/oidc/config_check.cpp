#include "api/oidc/config_check.h"

#include "catalog/changes.h"
#include "http/permission.h"
#include "http/roles.h"
#include "http/url_parts.h"

#include <algorithm>

namespace belfry::api {
namespace {

Status check_role_rule(const OidcRoleRule& rule, const IdentityConfig& identity) {
    const auto is_in = [&rule](const auto& roles) { return std::ranges::count(roles, rule.role) > 0; };
    if (!catalog::Changes::is_tenant_name(rule.tenant))
        return make_error(Code::invalid, "invalid tenant name: {}", rule.tenant);
    if (is_in(identity.admin_roles) && rule.tenant != "default")
        return make_error(Code::invalid, "role {} controls all tenants; use tenant-admin for tenant {}", rule.role,
                          rule.tenant);
    if (is_in(http::TENANT_ROLES) || is_in(http::PERMISSION_NAMES) || is_in(identity.admin_roles) ||
        is_in(identity.user_roles) || is_in(identity.read_only_roles) || is_in(identity.agent_roles) ||
        is_in(identity.delegate_roles))
        return {};
    return make_error(Code::invalid, "unknown role {}; use viewer, editor, tenant-admin or admin", rule.role);
}

}  // namespace

Status check_oidc_config(const OidcConfig& config, const IdentityConfig& identity) {
    if (config.issuer.empty()) return {};
    if (!config.issuer.starts_with("https://") && !config.issuer.starts_with("http://"))
        return make_error(Code::invalid, "oidc.issuer must start with https://");
    TRY(http::parse_url(config.issuer).context("oidc.issuer"));
    if (config.issuer.find("/.well-known/") != std::string::npos)
        return make_error(Code::invalid, "oidc.issuer must not include /.well-known/openid-configuration");
    if (config.client_id.empty()) return make_error(Code::invalid, "oidc.issuer requires oidc.client_id");
    if (config.roles.empty()) return make_error(Code::invalid, "oidc.issuer requires at least one rule in oidc.roles");
    for (const OidcRoleRule& rule : config.roles)
        TRY(check_role_rule(rule, identity).context("oidc.roles"));
    return {};
}

}  // namespace belfry::api
