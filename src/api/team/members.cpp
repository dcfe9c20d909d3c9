// The members of the caller's tenant. These routes never touch an account's password, state or other tenants, so a tenant's
// admin cannot take it over.
#include "api/identity/answer.h"
#include "api/team/routes.h"
#include "base/ascii.h"
#include "base/json.h"
#include "catalog/document_json.h"
#include "http/access.h"
#include "http/permission.h"
#include "http/roles.h"
#include "http/route_table.h"

#include <algorithm>

namespace belfry::api {
namespace {

/// Why the caller cannot change this membership; empty if they can.
std::string_view membership_lock(const TeamParts& parts, const http::Identity& caller, const catalog::Account& member) {
    if (!member.issuer.empty()) return "the identity provider assigns this user's roles";
    if (http::may(caller, "users.manage")) return "";
    if (member.name == caller.user) return "only another admin can change your own role";
    http::Identity rights;
    parts.service.describe(member.projects.at(caller.tenant), rights);
    return rights.tenant_bound ? "" : "only a server administrator can change a role that spans all tenants";
}

http::Response list_members(const TeamParts& parts, const http::Request& request) {
    JsonWriter json;
    json.begin_object().field("tenant", request.identity.tenant).key("members").begin_array();
    const auto index = parts.service.accounts().index();
    for (const auto& [name, account] : index->by_name) {
        const auto roles = account->projects.find(request.identity.tenant);
        if (roles == account->projects.end()) continue;
        json.begin_object()
            .field("name", name)
            .field("enabled", account->enabled)
            .field("sso", !account->issuer.empty());
        catalog::write_texts(json, "roles", roles->second);
        json.field("read_only_reason", membership_lock(parts, request.identity, *account)).end_object();
    }
    return http::json_response(json.end_array().end_object().take());
}

/// An empty role removes the member.
Result<http::Response> assign_role(const TeamParts& parts, const http::Request& request, const std::string& role) {
    const http::Identity& caller = request.identity;
    const std::string name = path_param(request, "name");
    const auto found = parts.service.accounts().index()->find("", name);
    if (!found || !found->projects.contains(caller.tenant))
        return make_error(Code::not_found, "{} is not a member of tenant {}; send an invitation", name, caller.tenant);
    if (const std::string_view reason = membership_lock(parts, caller, *found); !reason.empty())
        return http::error_response(403, "forbidden", reason);
    catalog::Account account = *found;
    if (role.empty()) {
        account.projects.erase(caller.tenant);
    } else {
        std::vector<std::string>& roles = account.projects[caller.tenant];
        std::erase_if(roles,
                      [](const std::string& had) { return std::ranges::count(http::PERMISSION_NAMES, had) == 0; });
        roles.insert(roles.begin(), role);
    }
    TRY(parts.service.accounts().update(account, caller.user));
    return http::empty_response();
}

Result<http::Response> put_member(const TeamParts& parts, const http::Request& request) {
    const JsonView body = TRY(JsonView::parse(request.body));
    const std::string role = TRY(parse_tenant_role(body.string_or("role", "")));
    return assign_role(parts, request, role);
}

Result<http::Response> delete_member(const TeamParts& parts, const http::Request& request) {
    return assign_role(parts, request, "");
}

}  // namespace

Result<std::string> parse_tenant_role(std::string_view text) {
    std::string role = lower(trim_blanks(text));
    if (role == "admin") role = http::TENANT_ADMIN_ROLE;
    if (std::ranges::count(http::TENANT_ROLES, role) == 0)
        return make_error(Code::invalid, "role must be viewer, editor or tenant-admin");
    return role;
}

bool is_name_available(const AccountIndex& accounts, std::string_view name) {
    for (const char* reserved : {"admin", "anyone", "belfry", "demo", "local", ".", ".."})
        if (equals_ignoring_case(name, reserved)) return false;
    return std::ranges::none_of(accounts.by_name,
                                [name](const auto& other) { return equals_ignoring_case(other.first, name); });
}

void add_member_routes(http::Router& router, const TeamParts& parts) {
    const http::RouteTable<TeamParts> rows = {
        {"GET", "/api/v1/belfry/members", "members.manage", list_members, {.placement = http::Placement::any_node}},
        {"PUT", "/api/v1/belfry/members/:name", "members.manage", put_member, {.fields = "members"}},
        {"DELETE", "/api/v1/belfry/members/:name", "members.manage", delete_member},
    };
    http::add_routes(router, parts, rows, {.plain_body = true});
}

}  // namespace belfry::api
