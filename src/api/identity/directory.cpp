// Users, projects, roles and domains, as tools read them.
#include "api/identity/answer.h"
#include "http/route_table.h"

#include <set>

namespace belfry::api {
namespace {

using catalog::Account;

http::Response forbidden() {
    return identity_error(403, "You are not authorized to perform the requested action.");
}

void write_self(JsonWriter& json, const std::string& url) {
    json.key("links").begin_object().field("self", url).end_object();
}

/// {"users":[...],"links":{...}}: the elements are written by `write`.
template <typename Write>
http::Response list_answer(const http::Request& request,
                           const IdentityParts& parts,
                           std::string_view name,
                           Write write) {
    JsonWriter json;
    json.begin_object().key(name).begin_array();
    write(json);
    json.end_array().key("links").begin_object().field("self", site_of(request, parts) + request.path);
    json.key("previous").null().key("next").null().end_object().end_object();
    return identity_answer(json.take());
}

void write_user(JsonWriter& json, const Account& account, const std::string& base) {
    json.begin_object().field("id", account.id).field("name", account.name).field("domain_id", "default");
    json.field("enabled", account.enabled).key("options").begin_object().end_object().key("password_expires_at").null();
    write_self(json, base + "/v3/users/" + account.id);
    json.end_object();
}

void write_project(JsonWriter& json, const std::string& id, const std::string& base) {
    json.begin_object().field("id", id).field("name", id).field("domain_id", "default").field("parent_id", "default");
    json.field("enabled", true)
        .field("is_domain", false)
        .field("description", "")
        .key("tags")
        .begin_array()
        .end_array();
    write_self(json, base + "/v3/projects/" + id);
    json.end_object();
}

void write_role(JsonWriter& json, const std::string& name, const std::string& base) {
    json.begin_object().field("id", role_id(name)).field("name", name).key("domain_id").null();
    write_self(json, base + "/v3/roles/" + role_id(name));
    json.end_object();
}

void write_whole_domain(JsonWriter& json, const std::string& base) {
    json.begin_object().field("id", "default").field("name", "Default").field("enabled", true);
    json.field("description", "The only domain.");
    write_self(json, base + "/v3/domains/default");
    json.end_object();
}

/// Tenants and the projects of accounts.
std::set<std::string> all_projects(const IdentityParts& parts) {
    Accounts& accounts = parts.service.accounts();
    std::set<std::string> out = accounts.index()->projects();
    for (const auto snapshot = accounts.snapshot(); const auto& [id, tenant] : snapshot->tenants)
        out.insert(id);
    return out;
}

bool is_self(const Caller& caller, const std::string& user_id) {
    return caller.grant && caller.grant->user_id == user_id;
}

http::Response users(const IdentityParts& parts, const http::Request& request, const Caller&) {
    const auto name = request.query.get("name");
    return list_answer(request, parts, "users", [&](JsonWriter& json) {
        const auto index = parts.service.accounts().index();
        for (const auto& item : index->by_name)
            if (!name || *name == item.first) write_user(json, *item.second, identity_base(request, parts));
    });
}

http::Response user(const IdentityParts& parts, const http::Request& request, const Caller& caller) {
    const std::string id = path_param(request, "id");
    if (!caller.is_admin() && !is_self(caller, id)) return forbidden();
    const auto account = parts.service.accounts().index()->find(id, "");
    if (id.empty() || !account) return identity_error(404, "Could not find user: " + id);
    JsonWriter json;
    json.begin_object().key("user");
    write_user(json, *account, identity_base(request, parts));
    json.end_object();
    return identity_answer(json.take());
}

http::Response projects_of(const http::Request& request, const IdentityParts& parts, const std::string& user_id) {
    const auto account = parts.service.accounts().index()->find(user_id, "");
    if (user_id.empty() || !account) return identity_error(404, "Could not find user: " + user_id);
    return list_answer(request, parts, "projects", [&](JsonWriter& json) {
        for (const auto& item : account->projects)
            write_project(json, item.first, identity_base(request, parts));
    });
}

http::Response projects(const IdentityParts& parts, const http::Request& request, const Caller&) {
    const auto name = request.query.get("name");
    return list_answer(request, parts, "projects", [&](JsonWriter& json) {
        for (const std::string& id : all_projects(parts))
            if (!name || *name == id) write_project(json, id, identity_base(request, parts));
    });
}

http::Response projects_of_user(const IdentityParts& parts, const http::Request& request, const Caller& caller) {
    const std::string id = path_param(request, "id");
    return caller.is_admin() || is_self(caller, id) ? projects_of(request, parts, id) : forbidden();
}

http::Response projects_of_caller(const IdentityParts& parts, const http::Request& request, const Caller& caller) {
    return caller.grant ? projects_of(request, parts, caller.grant->user_id) : projects(parts, request, caller);
}

http::Response project(const IdentityParts& parts, const http::Request& request, const Caller& caller) {
    const std::string id = path_param(request, "id");
    if (!caller.is_admin() && caller.identity.tenant != id) return forbidden();
    if (!all_projects(parts).contains(id)) return identity_error(404, "Could not find project: " + id);
    JsonWriter json;
    json.begin_object().key("project");
    write_project(json, id, identity_base(request, parts));
    json.end_object();
    return identity_answer(json.take());
}

http::Response roles(const IdentityParts& parts, const http::Request& request, const Caller&) {
    const auto name = request.query.get("name");
    return list_answer(request, parts, "roles", [&](JsonWriter& json) {
        for (const std::string& role : parts.service.roles())
            if (!name || *name == role) write_role(json, role, identity_base(request, parts));
    });
}

http::Response role(const IdentityParts& parts, const http::Request& request, const Caller&) {
    for (const std::string& name : parts.service.roles()) {
        if (role_id(name) != path_param(request, "id")) continue;
        JsonWriter json;
        json.begin_object().key("role");
        write_role(json, name, identity_base(request, parts));
        json.end_object();
        return identity_answer(json.take());
    }
    return identity_error(404, "Could not find role: " + path_param(request, "id"));
}

http::Response role_assignments(const IdentityParts& parts, const http::Request& request, const Caller& caller) {
    const auto user_id = request.query.get("user.id");
    const auto project_id = request.query.get("scope.project.id");
    if (!caller.is_admin() && !(user_id && is_self(caller, *user_id))) return forbidden();
    return list_answer(request, parts, "role_assignments", [&](JsonWriter& json) {
        const auto index = parts.service.accounts().index();
        for (const auto& account : index->by_id) {
            if (user_id && *user_id != account.first) continue;
            for (const auto& item : account.second->projects) {
                if (project_id && *project_id != item.first) continue;
                for (const std::string& name : item.second) {
                    json.begin_object()
                        .key("role")
                        .begin_object()
                        .field("id", role_id(name))
                        .field("name", name)
                        .end_object();
                    json.key("user").begin_object().field("id", account.first).field("name", account.second->name);
                    write_domain(json);
                    json.end_object().key("scope").begin_object().key("project").begin_object();
                    json.field("id", item.first).field("name", item.first);
                    write_domain(json);
                    json.end_object().end_object().key("links").begin_object().end_object().end_object();
                }
            }
        }
    });
}

http::Response domains(const IdentityParts& parts, const http::Request& request, const Caller&) {
    return list_answer(request, parts, "domains",
                       [&](JsonWriter& json) { write_whole_domain(json, identity_base(request, parts)); });
}

http::Response domains_of_caller(const IdentityParts& parts, const http::Request& request, const Caller& caller) {
    return list_answer(request, parts, "domains", [&](JsonWriter& json) {
        if (caller.is_admin()) write_whole_domain(json, identity_base(request, parts));
    });
}

http::Response domain(const IdentityParts& parts, const http::Request& request, const Caller&) {
    if (path_param(request, "id") != "default") return identity_error(404, "Could not find domain.");
    JsonWriter json;
    json.begin_object().key("domain");
    write_whole_domain(json, identity_base(request, parts));
    json.end_object();
    return identity_answer(json.take());
}

/// {"user":{"original_password":"...","password":"..."}}: of oneself, by the password and not by a token.
http::Response change_password(const IdentityParts& parts, const http::Request& request) {
    if (!parts.ready()) return identity_error(503, "not ready yet");
    if (request.body.size() > parts.service.config().body_bytes_max)
        return identity_error(413, "the body is too large (identity.body_bytes_max)");
    const auto body = JsonView::parse(request.body);
    if (!body.ok() || !body->get("user").is_object())
        return identity_error(400, "the body must be {\"user\":{\"original_password\",\"password\"}}");
    const JsonView user = body->get("user");
    const std::string password = user.string_or("password", "");
    NamedThing who;
    who.id = path_param(request, "id");
    const auto account = parts.service.log_in(who, user.string_or("original_password", ""), request.remote_address);
    if (!account.ok()) return identity_error(account.error());
    if (auto fine = parts.service.check_new_password(password); !fine.ok())
        return identity_error(400, fine.error().message);
    Account changed = **account;
    if (const Status set = parts.service.set_password(changed, password); !set.ok()) return identity_error(set.error());
    const auto saved = parts.service.accounts().save(changed, changed.name);
    return saved.ok() ? http::empty_response() : identity_error(saved.error());
}

}  // namespace

void add_directory_routes(http::Router& router, const IdentityParts& parts) {
    const http::RouteTable<IdentityParts> rows = {
        {"GET", "/identity/v3/users", "identity.use", with_admin(users)},
        {"GET", "/identity/v3/users/:id", "identity.use", with_caller(user)},
        {"GET", "/identity/v3/users/:id/projects", "identity.use", with_caller(projects_of_user)},
        {"POST", "/identity/v3/users/:id/password", "identity.use", change_password, {.plain_body = true}},
        {"GET", "/identity/v3/auth/projects", "identity.use", with_caller(projects_of_caller)},
        {"GET", "/identity/v3/auth/domains", "identity.use", with_caller(domains_of_caller)},
        {"GET", "/identity/v3/projects", "identity.use", with_admin(projects)},
        {"GET", "/identity/v3/projects/:id", "identity.use", with_caller(project)},
        {"GET", "/identity/v3/roles", "identity.use", with_caller(roles)},
        {"GET", "/identity/v3/roles/:id", "identity.use", with_caller(role)},
        {"GET", "/identity/v3/role_assignments", "identity.use", with_caller(role_assignments)},
        {"GET", "/identity/v3/domains", "identity.use", with_caller(domains)},
        {"GET", "/identity/v3/domains/:id", "identity.use", with_caller(domain)},
    };
    http::add_routes(router, parts, rows);
}

void add_identity_routes(http::Router& router, const IdentityParts& parts) {
    router.reword_refusals("/identity", [](http::Response response) {
        const auto body = JsonView::parse(response.body);
        const bool is_denial =
            (response.status == 401 || response.status == 403) && body.ok() && body->has("errorType");
        return is_denial ? identity_error(response.status, body->string_or("error", "")) : response;
    });
    add_discovery_routes(router, parts);
    add_token_routes(router, parts);
    add_directory_routes(router, parts);
    add_credential_routes(router, parts);
    add_user_routes(router, parts);
}

}  // namespace belfry::api
