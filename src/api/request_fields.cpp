#include "api/request_fields.h"

#include "api/query_warnings.h"
#include "base/ascii.h"
#include "base/json.h"
#include "base/text.h"

#include <algorithm>

namespace belfry::api {
namespace {

constexpr std::string_view OWN_API = "/api/v1/belfry/";
constexpr size_t QUOTED_NAME_BYTES_MAX = 80;

/// A collection whose handler ignores unknown fields. The lists are separated by spaces.
struct ResourceFields {
    std::string_view collection;
    std::string_view accepted;
    std::string_view read_only;  // in responses, which clients send back
    bool is_credential = false;
};

constexpr ResourceFields RESOURCE_FIELDS[] = {
    {"keys", "name scope tenant expires_ms permissions", "id created_ms created_by last_used_ms", true},
    {"users", "name password enabled project projects role roles", "id created_ms updated_ms password_changed_ms sso",
     true},
    {"members", "role", "name", true},
    {"invitations", "role note expires_ms", "", true},
    {"alarm-definitions",
     "name description language expression severity no_data match_by alarm_actions ok_actions undetermined_actions "
     "actions_enabled interval_ms for_ms keep_firing_for_ms labels annotations indicator entity threshold",
     "id ready_made created_ms updated_ms last_error alarms parts condition"},
    {"silences", "matchers starts_ms ends_ms comment", "id created_by status alarms"},
};

// In lower case and without separators.
constexpr std::string_view TENANT_SPELLINGS = "tenant tenants tenantid tenantname xscopeorgid";
constexpr std::string_view ACCESS_SPELLINGS =
    "project projectid projectname org orgid scope role roles permissions readonly enabled disabled active locked "
    "password passwd newpassword expires expiresms expiresat expiresin expiry expiration ttl secondstolive validuntil";

/// Words of six or more letters also match with `typos` wrong letters.
bool is_listed(std::string_view list, std::string_view name, size_t typos = 0) {
    constexpr size_t TYPO_LETTERS_MIN = 6;
    while (!list.empty()) {
        const std::string_view word = list.substr(0, list.find(' '));
        if (word == name) return true;
        if (typos > 0 && word.size() >= TYPO_LETTERS_MIN && edit_distance(word, name) <= typos) return true;
        list.remove_prefix(std::min(word.size() + 1, list.size()));
    }
    return false;
}

Status check_ignored_field(const http::Request& request,
                           const ResourceFields* resource,
                           const std::pair<std::string, std::string>& field,
                           Warnings& warnings) {
    const std::string name = field.first.substr(0, QUOTED_NAME_BYTES_MAX);
    std::string spelling = lower(name);
    std::erase_if(spelling, [](char c) { return c == '_' || c == '-' || c == ' '; });
    const bool is_tenant = is_listed(TENANT_SPELLINGS, spelling, 1);
    const bool has_effect = !field.second.empty() && field.second != request.identity.tenant;
    if (has_effect && resource != nullptr && resource->is_credential &&
        (is_tenant || is_listed(ACCESS_SPELLINGS, spelling, 1)))
        return make_error(Code::invalid,
                          "\"{}\" would be ignored, which could grant unintended access; the body accepts: {}", name,
                          resource->accepted);
    // A document that is copied from another tenant may still name it.
    const bool is_tenant_chosen = request.identity.tenant_bound || !request.header("x-scope-orgid").empty();
    if (has_effect && is_tenant && !is_tenant_chosen)
        return make_error(Code::invalid, "\"{}\" does not select the tenant; send the header X-Scope-OrgID", name);
    if (resource != nullptr || (is_tenant && has_effect)) warn_of_unknown_field(name, warnings);
    return {};
}

Status check_ignored_fields(const http::Request& request, const ResourceFields* resource, Warnings& warnings) {
    for (const auto& parameter : request.query.items())
        TRY(check_ignored_field(request, resource, parameter, warnings).context("query string"));
    const Result<JsonView> body = JsonView::parse(request.body);
    if (!body.ok()) return {};  // YAML, or the handler's to reject
    for (const std::string& name : body->keys()) {
        const JsonView value = body->get(name);
        if (value.is_null() || name == "warnings" ||
            (resource != nullptr && (is_listed(resource->accepted, name) || is_listed(resource->read_only, name))))
            continue;
        const bool is_default = name == "enabled" && body->bool_or(name, false);
        TRY(check_ignored_field(request, resource,
                                {name, value.as_string().value_or(is_default ? "" : "(not a string)")}, warnings));
    }
    return {};
}

const ResourceFields* resource_fields_of(const http::Route& route) {
    const auto* const found = std::ranges::find(RESOURCE_FIELDS, route.options.fields, &ResourceFields::collection);
    return found == std::end(RESOURCE_FIELDS) ? nullptr : found;
}

}  // namespace

http::Response with_field_warnings(http::Response response, Warnings& warnings) {
    put_warnings(OWN_API, warnings.finish(), response);
    return response;
}

void warn_of_unknown_field(std::string_view name, Warnings& warnings) {
    (void)warnings.add(fmt::format("unknown field \"{}\" is ignored", name.substr(0, QUOTED_NAME_BYTES_MAX)));
}

void check_request_fields(http::Router& router) {
    router.wrap_handlers([](const http::Route& route) -> http::Handler {
        if (!route.is_native() || !route.is_change()) return route.handler;
        const ResourceFields* const resource = resource_fields_of(route);
        // Revoking a credential must never fail because of an extra parameter.
        if (route.method == "DELETE" && resource != nullptr && resource->is_credential) return route.handler;
        return [handler = route.handler, resource](const http::Request& request) {
            Warnings warnings;
            if (const Status checked = check_ignored_fields(request, resource, warnings); !checked.ok())
                return http::error_response(checked.error());
            return with_field_warnings(handler(request), warnings);
        };
    });
}

}  // namespace belfry::api
