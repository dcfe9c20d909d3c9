// Users for Belfry's own pages and command line: GET and POST /api/v1/belfry/users, PUT and DELETE .../:name.
#include "api/identity/revocation.h"
#include "api/identity/routes.h"
#include "api/identity/user_kind.h"
#include "api/request_fields.h"
#include "base/ascii.h"
#include "base/json.h"
#include "base/log.h"
#include "base/text.h"
#include "http/permission.h"
#include "http/route_table.h"

#include <algorithm>

namespace belfry::api {
namespace {

using catalog::Account;

std::string name_of(const http::Request& request) {
    const auto found = request.path_params.find("name");
    return found == request.path_params.end() ? "" : found->second;
}

void write_user(JsonWriter& json, const Account& account) {
    json.begin_object().field("id", account.id).field("name", account.name).field("enabled", account.enabled);
    json.field("sso", !account.issuer.empty());
    json.key("projects").begin_object();
    for (const auto& [project, roles] : account.projects) {
        json.key(project).begin_array();
        for (const std::string& role : roles)
            json.string(role);
        json.end_array();
    }
    json.end_object().field("created_ms", account.created_ms).field("updated_ms", account.updated_ms);
    json.field("password_changed_ms", account.password_changed_ms).end_object();
}

http::Role base_role(const IdentityService& service, const std::vector<std::string>& roles) {
    http::Identity identity;
    service.describe(roles, identity);
    return identity.role;
}

/// Custom roles stay valid, because other services that use the identity API may rely on them. But a role that Belfry does not know
/// must neither resemble one of its own nor replace a user's access.
Status check_roles(const IdentityService& service, const Account& account, const Account* before) {
    constexpr size_t TYPO_EDITS_MAX = 2;
    const std::set<std::string> known = service.roles();
    for (const auto& [tenant, roles] : account.projects) {
        const std::vector<std::string> had = before != nullptr && before->projects.contains(tenant)
                                                 ? before->projects.at(tenant)
                                                 : std::vector<std::string>();
        for (const std::string& role : roles) {
            if (std::ranges::count(had, role) > 0 || base_role(service, {role}) != http::Role::none) continue;
            for (const std::string& other : known)
                if (base_role(service, {other}) != http::Role::none &&
                    edit_distance(lower(role), other) <= TYPO_EDITS_MAX)
                    return make_error(Code::invalid, "unknown role {}; did you mean {}?", role, other);
        }
        if (base_role(service, had) != http::Role::none && base_role(service, roles) == http::Role::none)
            return make_error(Code::invalid,
                              "these roles grant no access to tenant {}; add viewer, editor or tenant-admin, or remove "
                              "the user from the tenant",
                              tenant);
    }
    return {};
}

http::Response user_answer(const IdentityService& service, const Account& account, const Account* before) {
    Warnings warnings;
    for (const auto& [project, roles] : account.projects) {
        if (before != nullptr && before->projects.contains(project) && before->projects.at(project) == roles) continue;
        const http::Role role = base_role(service, roles);
        if (role == http::Role::none)
            (void)warnings.add(
                fmt::format("the roles in tenant {} grant no access; add viewer, editor or tenant-admin", project));
        if (role == http::Role::admin && project != "default")
            (void)warnings.add(fmt::format("an admin controls all tenants; tenant-admin is limited to {}", project));
    }
    JsonWriter json;
    write_user(json, account);
    return with_field_warnings(http::json_response(json.take()), warnings);
}

http::Response list(const IdentityParts& parts, const http::Request&) {
    JsonWriter json;
    json.begin_object().key("users").begin_array();
    const auto index = parts.service.accounts().index();
    for (const auto& [name, account] : index->by_name)
        write_user(json, *account);
    json.end_array().key("roles").begin_array();
    for (const std::string& role : parts.service.roles())
        json.string(role);
    json.end_array().key("effective_roles").begin_array();
    for (const std::string& role : parts.service.roles())
        if (base_role(parts.service, {role}) != http::Role::none ||
            std::ranges::count(http::PERMISSION_NAMES, role) > 0)
            json.string(role);
    json.end_array().end_object();
    return http::json_response(json.take());
}

Result<std::vector<std::string>> read_roles(const JsonView& json) {
    std::vector<std::string> out;
    for (size_t i = 0; i < json.size(); ++i) {
        const std::string role = json.at(i).as_string().value_or("");
        if (role.empty() || role.size() > 255)
            return make_error(Code::invalid, "a role must be a string of 1 to 255 bytes");
        if (std::find(out.begin(), out.end(), role) == out.end()) out.push_back(role);
    }
    if (!json.is_array() || out.empty())
        return make_error(Code::invalid, "roles must be a list of names with at least one entry");
    return out;
}

/// "projects":{"p":["role"]} replaces all; "project" with "roles" (or "role") that one; its roles [] leave it.
Status read_projects(const JsonView& body, Account& account) {
    if (const JsonView projects = body.get("projects"); !projects.is_null()) {
        if (!projects.is_object()) return make_error(Code::invalid, "projects must be {{\"project\":[\"role\"]}}");
        account.projects.clear();
        for (const std::string& project : projects.keys())
            account.projects[project] = TRY(read_roles(projects.get(project)).context("project {}", project));
    }
    const std::string project = body.string_or("project", "");
    if (!project.empty()) {
        if (body.get("role").is_string())
            account.projects[project] = {*body.get("role").as_string()};
        else if (body.get("roles").is_array() && body.get("roles").size() == 0)
            account.projects.erase(project);
        else
            account.projects[project] = TRY(read_roles(body.get("roles")));
    }
    for (const auto& [name, roles] : account.projects)
        if (!catalog::Changes::is_tenant_name(name))
            return make_error(Code::invalid, "a project name must be 1 to 64 letters, digits or _ - .");
    return {};
}

Status read_password(const JsonView& body, IdentityService& service, Account& account) {
    const std::string password = body.string_or("password", "");
    TRY(service.check_new_password(password));
    return service.set_password(account, password);
}

Status check_user_name(std::string_view name) {
    if (catalog::is_account_name(name)) return {};
    return make_error(Code::invalid, "a user name must be 1 to 64 letters, digits or _ - . @ +");
}

Result<Account> make(const JsonView& body, const http::Request& request, IdentityService& service) {
    Account account{.id = catalog::random_hex_id(), .name = body.string_or("name", "")};
    TRY(check_user_name(account.name));
    if (service.accounts().index()->find("", account.name))
        return make_error(Code::conflict, "user {} already exists", account.name);
    account.enabled = body.bool_or("enabled", true);
    TRY(read_projects(body, account));
    if (account.projects.empty())
        return make_error(Code::invalid,
                          "a user needs a project and roles: {{\"project\",\"roles\"}} or {{\"projects\"}}");
    TRY(check_roles(service, account, nullptr));
    TRY(read_password(body, service, account));
    account.created_ms = account.updated_ms = service.clock().now_ms();
    TRY(service.accounts().save(account, request.identity.user));
    log_info("identity", "user added", {{"user", account.name}, {"by", request.identity.user}});
    return account;
}

Result<Account> change(const JsonView& body, const http::Request& request, IdentityService& service) {
    const auto found = service.accounts().index()->find("", name_of(request));
    if (!found) return make_error(Code::not_found, "user {} not found", name_of(request));
    Account account = *found;
    account.enabled = body.bool_or("enabled", account.enabled);
    TRY(read_projects(body, account));
    if (!account.issuer.empty() && (body.has("password") || account.projects != found->projects))
        return make_error(Code::invalid,
                          "{} uses single sign-on: there is no password, and oidc.roles assigns the roles",
                          account.name);
    TRY(check_roles(service, account, found.get()));
    if (body.has("password")) TRY(read_password(body, service, account));
    account.updated_ms = service.clock().now_ms();
    TRY(service.accounts().save(account, request.identity.user));
    log_info("identity", "user changed", {{"user", account.name}, {"by", request.identity.user}});
    return account;
}

/// Ignoring one of these would leave a user with access that the request meant to remove.
Status check_access_fields(const JsonView& body) {
    const auto has = [&](std::string_view name) { return !body.get(name).is_null(); };
    if (has("enabled") && !body.get("enabled").is_bool())
        return make_error(Code::invalid, "enabled must be true or false");
    for (const char* name : {"project", "role"})
        if (has(name) && !body.get(name).is_string()) return make_error(Code::invalid, "{} must be a string", name);
    if ((has("role") || has("roles")) && body.string_or("project", "").empty())
        return make_error(Code::invalid, "a user needs a project for role or roles");
    if (has("role") && has("roles") && body.get("roles").dump() != "[" + body.get("role").dump() + "]")
        return make_error(Code::invalid, "role and roles contradict each other");
    return {};
}

using Act = Result<Account> (*)(const JsonView&, const http::Request&, IdentityService&);

auto with_body(Act act) {
    return [act](const IdentityParts& parts, const http::Request& request) {
        const auto body = JsonView::parse(request.body);
        if (!body.ok() || !body->is_object()) {
            return http::error_response(
                make_error(Code::invalid, "the body must be {{\"name\",\"project\",\"roles\":[],\"password\"}}"));
        }
        if (const Status checked = check_access_fields(*body); !checked.ok())
            return http::error_response(checked.error());
        const auto before = parts.service.accounts().index()->find("", name_of(request));
        const auto account = act(*body, request, parts.service);
        return account.ok() ? user_answer(parts.service, *account, before.get())
                            : http::error_response(account.error());
    };
}

Result<http::Response> remove(const IdentityParts& parts, const http::Request& request) {
    TRY(parts.service.accounts().remove(name_of(request), request.identity.user));
    return http::empty_response();
}

/// Users change their own passwords, so a file sets only the first one.
Result<Account> declared_account(IdentityService& service, resource::Draft& draft) {
    if (draft.before != nullptr) return catalog::read_account(*draft.before);
    Account account{.id = catalog::random_hex_id(), .name = draft.document.name};
    TRY(check_user_name(account.name));
    const std::optional<std::string> password = draft.spec.get("initial_password").as_string();
    if (!password) {
        account.password = catalog::hash_of_nobody(service.config().password_cost_log2);
        account.password_changed_ms = draft.now_ms;
        draft.warnings.emplace_back("this user cannot sign in until an admin sets a password");
        return account;
    }
    TRY(service.check_new_password(*password).context("initial_password"));
    TRY(service.set_password(account, *password));
    return account;
}

Status build_user(IdentityService& service, resource::Draft& draft) {
    const Account before = TRY(declared_account(service, draft));
    if (before.name != draft.document.name) return make_error(Code::invalid, "a user cannot be renamed");
    Account account = before;
    account.enabled = draft.spec.bool_or("enabled", true);
    TRY(read_projects(resource::with_fields({}, {{"projects", draft.spec.get("roles").dump()}}), account)
            .context("roles"));
    if (!account.issuer.empty() && account.projects != before.projects)
        return make_error(Code::invalid, "roles: {} uses single sign-on, so oidc.roles assigns them", account.name);
    TRY(check_roles(service, account, draft.before != nullptr ? &before : nullptr).context("roles"));
    for (const auto& [tenant, roles] : account.projects) {
        if (base_role(service, roles) == http::Role::none)
            draft.warnings.push_back(fmt::format("the roles in tenant {} grant no access", tenant));
    }
    return stage_account(service.accounts(), account, draft);
}

}  // namespace

resource::Kind account_kind(const Accounts& accounts) {
    resource::Kind kind{.name = "user",
                        .help = "A local user.",
                        .stored_as = catalog::ACCOUNT,
                        .read = "users.manage",
                        .write = "users.manage",
                        .fixed_tenant = std::string(catalog::ACCOUNTS_TENANT),
                        .avoids_batches = true};
    kind.remove = [&accounts](resource::Draft& draft) -> Status {
        const Account before = TRY(catalog::read_account(*draft.before));
        draft.related = revocations_of(draft.catalog, before, nullptr, accounts.admin_roles());
        return {};
    };
    return kind;
}

Status stage_account(const Accounts& accounts, Account account, resource::Draft& draft) {
    if (draft.before != nullptr) {
        const Account before = TRY(catalog::read_account(*draft.before));
        const auto has_access = [](const Account& one) { return one.enabled && !one.projects.empty(); };
        // Ends the sessions and tokens, so that they do not return with a later role.
        if (has_access(before) && !has_access(account)) account.password_changed_ms = draft.now_ms;
        draft.related = revocations_of(draft.catalog, before, &account, accounts.admin_roles());
    }
    for (const auto& [tenant, roles] : account.projects)
        if (!draft.catalog.tenants.contains(tenant))
            draft.related.emplace_back(catalog::Tenant{tenant, tenant, draft.now_ms});
    draft.document = catalog::to_document(account);
    return {};
}

resource::Kind user_kind(IdentityService& service) {
    using resource::Type;
    resource::Kind kind = account_kind(service.accounts());
    kind.fields = {
        {"enabled", Type::boolean, "False blocks sign-in and ends all sessions.", "true"},
        {.name = "roles", .type = Type::object, .help = "A list of roles for each tenant.", .required = true},
        {.name = "initial_password", .help = "Used only when the user is created.", .secret = true},
    };
    kind.build = [&service](resource::Draft& draft) { return build_user(service, draft); };
    kind.show = [](const catalog::Document& document) {
        const JsonView json = resource::json_view(document.json);
        return resource::with_fields({},
                                     {{"enabled", json.get("enabled").dump()}, {"roles", json.get("projects").dump()}});
    };
    kind.is_listed = [](const catalog::Document& document, int64_t /*now_ms*/) {
        return !resource::json_view(document.json).has("issuer");
    };
    return kind;
}

void add_user_routes(http::Router& router, const IdentityParts& parts) {
    const http::RouteTable<IdentityParts> rows = {
        // the list is no telemetry: only who may change users sees it
        {"GET", "/api/v1/belfry/users", "users.manage", list},
        {"POST", "/api/v1/belfry/users", "users.manage", with_body(make), {.plain_body = true, .fields = "users"}},
        {"PUT",
         "/api/v1/belfry/users/:name",
         "users.manage",
         with_body(change),
         {.plain_body = true, .fields = "users"}},
        {"DELETE", "/api/v1/belfry/users/:name", "users.manage", remove, {.fields = "users"}},
    };
    http::add_routes(router, parts, rows);
}

}  // namespace belfry::api
