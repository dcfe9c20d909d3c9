#include "http/access.h"

#include "http/permission.h"
#include "http/roles.h"
#include "http/stats.h"
#include "model/labels.h"

namespace belfry::http {
namespace {

bool is_in_scope(Scope scope, const Identity& identity) {
    switch (scope) {
        case Scope::tenant: return true;
        case Scope::default_tenant: return sees_installation(identity);
        case Scope::installation: return !identity.tenant_bound;
    }
    return false;
}

/// The arguments of `belfry keys create` for the narrowest key that may perform the action.
std::string key_options(const Action& action, std::string_view tenant) {
    const std::pair<std::string_view, Identity> scopes[] = {
        {"ingest", {.role = Role::ingest}},
        {"read", {.role = Role::read}},
        {"editor", {.role = Role::editor, .roles = {std::string(EDITOR_ROLE)}, .tenant_bound = true}},
    };
    const auto* found =
        std::ranges::find_if(scopes, [&](const auto& scope) { return has_role_for(scope.second, action); });
    if (found == std::end(scopes)) return "--scope admin";
    if (tenant == model::DEFAULT_TENANT || action.scope != Scope::tenant)
        return fmt::format("--scope {}", found->first);
    return fmt::format("--scope {} --tenant {}", found->first, tenant);
}

std::string login_hint(const Action& action, const Identity& identity) {
    if (identity.role == Role::admin)  // only auth.mode = "off" makes an anonymous client an admin
        return "PxL and captured data require authentication: with auth.mode = \"off\", only the key in the data "
               "directory's server.json is accepted";
    return fmt::format(
        "this request requires a login or an API key: run `belfry keys create NAME {}` on the server, and send the key "
        "as `Authorization: Bearer KEY`, or in BELFRY_KEY for belfry commands",
        key_options(action, identity.tenant));
}

Response forbidden_response(const Action& action) {
    refused_total.at({"forbidden"}).add();
    const std::string_view where = action.scope == Scope::default_tenant ? " in the default tenant" : "";
    return error_response(
        403, "forbidden",
        fmt::format("this key or user does not have permission to do this: it requires {}{}", action.name, where));
}

bool loopback_may(Access access, const AccessPolicy& policy) {
    switch (access) {
        case Access::open: return true;
        case Access::ingest: return policy.auth_off || policy.loopback_ingests;
        case Access::read: return policy.auth_off || policy.loopback_reads;
        case Access::edit:
        case Access::change: return policy.auth_off;
    }
    return false;
}

}  // namespace

bool is_forwarded(const Request& request) {
    static constexpr std::string_view HEADERS[] = {
        "forwarded", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto", "x-forwarded-server",
        "x-real-ip", "x-client-ip",     "true-client-ip",   "cf-connecting-ip",  "via"};
    return std::any_of(std::begin(HEADERS), std::end(HEADERS),
                       [&](std::string_view name) { return request.headers.contains(name); });
}

bool sees_installation(const Identity& identity) {
    return !identity.tenant_bound || identity.tenant == model::DEFAULT_TENANT;
}

Verdict authorise(Policy required, const Identity& identity, const AccessPolicy& policy) {
    const Action& action = required.action();
    if (action.access == Access::open) return Verdict::allowed;
    if (action.credential == Credential::always && !has_credential(identity)) return Verdict::needs_login;
    const bool in_scope = is_in_scope(action.scope, identity);
    if (in_scope && has_role_for(identity, action)) return Verdict::allowed;
    // who says who he is has the rights of that and no others, on this machine, too
    const bool nobody = identity.role == Role::none && identity.user.empty();
    const bool is_open_tenant = identity.tenant == model::DEFAULT_TENANT || policy.opens_all_tenants();
    if (in_scope && is_open_tenant && identity.loopback && (nobody || policy.auth_off) &&
        loopback_may(action.access, policy))
        return Verdict::allowed;
    return identity.role == Role::none ? Verdict::needs_login : Verdict::forbidden;
}

std::optional<Response> authorize(const Request& request, Policy required, const AccessPolicy& policy) {
    const Verdict verdict = authorise(required, request.identity, policy);
    if (verdict == Verdict::allowed) return std::nullopt;
    Response out = verdict == Verdict::forbidden
                       ? forbidden_response(required.action())
                       : unauthenticated_response(login_hint(required.action(), request.identity));
    audit_response(request, required, policy, out);
    return out;
}

bool may(const Identity& identity, Policy required, std::string_view tenant) {
    if (identity.tenant_bound && !tenant.empty() && tenant != identity.tenant) return false;
    return authorise(required, identity, {}) == Verdict::allowed;
}

void audit_response(const Request& request, Policy required, const AccessPolicy& policy, const Response& response) {
    if (policy.audit && (response.status == 401 || response.status == 403))
        policy.audit({request, required.action(), response.status});
}

Response unauthenticated_response(std::string_view message) {
    refused_total.at({"unauthenticated"}).add();
    Response out = error_response(401, "unauthorized", message);
    out.set_header("WWW-Authenticate", "Bearer realm=\"belfry\"");
    return out;
}

}  // namespace belfry::http
