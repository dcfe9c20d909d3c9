// API keys.
#include "api/belfry/routes.h"
#include "api/request_fields.h"
#include "audit/requests.h"
#include "base/json.h"
#include "catalog/key_permissions.h"
#include "http/access.h"
#include "http/permission.h"
#include "http/roles.h"
#include "http/route_table.h"

namespace belfry::api {
namespace {

void time_or_null(JsonWriter& json, std::string_view name, std::optional<int64_t> time_ms) {
    json.key(name);
    if (time_ms)
        json.integer(*time_ms);
    else
        json.null();
}

/// An admin key belongs to the installation, whatever its default tenant is.
bool manages_key(const http::Identity& caller, const catalog::ApiKey& key) {
    return http::may(caller, key.scope == catalog::Scope::admin ? "users.manage" : "keys.manage", key.tenant);
}

http::Response list(const BelfryParts& parts, const http::Request& request) {
    JsonWriter json;
    json.begin_object().key("keys").begin_array();
    const auto snapshot = parts.catalog.snapshot();
    for (const auto& [id, key] : snapshot->keys) {
        if (!manages_key(request.identity, key)) continue;
        json.begin_object()
            .field("id", id)
            .field("name", key.name)
            .field("scope", to_string(key.scope))
            .field("tenant", key.tenant);
        json.field("created_ms", key.created_ms).field("created_by", key.created_by);
        time_or_null(json, "expires_ms", key.expires_ms);
        time_or_null(json, "last_used_ms", parts.catalog.key_last_used_ms(id));
        json.key("permissions").begin_array();
        for (const std::string& permission : catalog::key_permissions(*snapshot, key))
            json.string(permission);
        json.end_array().end_object();
    }
    json.end_array().end_object();
    return http::json_response(json.take());
}

Result<std::vector<std::string>> read_permissions(const JsonView& names, catalog::Scope scope) {
    if (!names.is_null() && !names.is_array()) return make_error(Code::invalid, "permissions must be a list of names");
    std::set<std::string> out;
    for (size_t i = 0; i < names.size(); ++i) {
        const std::string name = names.at(i).as_string().value_or("");
        if (name != http::EDITOR_ROLE &&
            std::ranges::find(http::PERMISSION_NAMES, name) == http::PERMISSION_NAMES.end())
            return make_error(Code::invalid, "a permission must be editor, pxl-payloads, pxl-trace or pxl-export");
        out.insert(name);
    }
    if (!out.empty() && scope != catalog::Scope::read)
        return make_error(Code::invalid, "permissions require the scope read; an admin key has all of them");
    return std::vector<std::string>(out.begin(), out.end());
}

Result<std::string> tenant_of_key(const JsonView& field, const http::Request& request) {
    const std::string& own = request.identity.tenant;
    if (field.is_null()) return own;
    const std::string tenant = field.as_string().value_or("");
    if (tenant.empty()) return make_error(Code::invalid, "tenant must be the name of a tenant");
    if (tenant != own && (request.identity.tenant_bound || !request.header("x-scope-orgid").empty()))
        return make_error(Code::invalid, "tenant does not match {}, which X-Scope-OrgID or the credential selects",
                          own);
    return tenant;
}

http::Response create(const BelfryParts& parts, const http::Request& request) {
    auto body = JsonView::parse(request.body);
    if (!body.ok() || !body->is_object())
        return http::error_response(
            make_error(Code::invalid, "the body must be {{\"name\",\"scope\",\"expires_ms\"?}}"));
    const auto scope = catalog::parse_scope(body->string_or("scope", ""));
    if (!scope) return http::error_response(make_error(Code::invalid, "scope must be ingest, read or admin"));
    const JsonView expires = body->get("expires_ms");
    if (!expires.is_null() && !expires.as_int())
        return http::error_response(make_error(Code::invalid, "expires_ms must be a Unix timestamp in milliseconds"));
    const auto permissions = read_permissions(body->get("permissions"), *scope);
    if (!permissions.ok()) return http::error_response(permissions.error());
    const bool grants_pxl =
        std::ranges::any_of(*permissions, [](const std::string& name) { return name != http::EDITOR_ROLE; });
    if (*scope == catalog::Scope::admin || grants_pxl)
        if (auto denied = http::authorize(request, "users.manage")) return *std::move(denied);
    const Result<std::string> tenant = tenant_of_key(body->get("tenant"), request);
    if (!tenant.ok()) return http::error_response(tenant.error());
    if (audit::RequestContext* audited = audit::current_request())
        audited->creates_editor_key = std::ranges::count(*permissions, http::EDITOR_ROLE) > 0;
    auto made = catalog::create_key_with(parts.changes,
                                         {.name = body->string_or("name", ""),
                                          .tenant = *tenant,
                                          .scope = *scope,
                                          .expires_ms = expires.as_int(),
                                          .by = request.identity.user},
                                         *permissions);
    if (!made.ok()) return http::error_response(made.error());
    JsonWriter json;
    json.begin_object().field("id", made->id).field("key", made->text).field("tenant", *tenant).end_object();
    Warnings warnings;
    if (*scope == catalog::Scope::admin && !body->get("tenant").is_null())
        (void)warnings.add("an admin key has access to all tenants; tenant is only its default");
    http::Response response = http::json_response(json.take());
    response.set_header("Cache-Control", "no-store");
    return with_field_warnings(std::move(response), warnings);
}

http::Response revoke(const BelfryParts& parts, const http::Request& request) {
    const std::string& id = request.path_params.at("id");
    const auto snapshot = parts.catalog.snapshot();
    const auto found = snapshot->keys.find(id);
    if (found == snapshot->keys.end() || !manages_key(request.identity, found->second))
        return http::error_response(make_error(Code::not_found, "there is no key {}", id));
    auto done = catalog::revoke_key_and_permissions(*snapshot, parts.changes, id, request.identity.user);
    return done.ok() ? http::empty_response() : http::error_response(done.error());
}

}  // namespace

void add_key_routes(http::Router& router, const BelfryParts& parts) {
    const http::RouteTable<BelfryParts> rows = {
        // the list is no telemetry: only who may change keys sees it
        {"GET", "/api/v1/belfry/keys", "keys.manage", list},
        {"POST", "/api/v1/belfry/keys", "keys.manage", create, {.fields = "keys"}},
        {"DELETE", "/api/v1/belfry/keys/:id", "keys.manage", revoke, {.fields = "keys"}},
    };
    http::add_routes(router, parts, rows);
}

}  // namespace belfry::api
