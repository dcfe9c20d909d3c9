#include "api/belfry/openapi.h"

#include "api/belfry/route_list.h"
#include "base/ascii.h"
#include "base/embedded.h"
#include "base/json.h"
#include "http/router.h"

#include <cctype>
#include <map>
#include <vector>

namespace belfry::api {
namespace {

constexpr std::string_view OPENAPI_INFO =
    R"({"title":"Belfry","version":"1","description":"Belfry's own API. Responses may gain fields in later releases."})";
constexpr std::string_view OPENAPI_SECURITY =
    R"({"key":{"type":"http","scheme":"bearer"},"token":{"type":"apiKey","in":"header","name":"X-Auth-Token"}})";
constexpr std::string_view OPENAPI_PARAMETERS =
    R"({"Tenant":{"name":"X-Scope-OrgID","in":"header","schema":{"type":"string"},)"
    R"("description":"Selects the tenant, unless the credential is bound to one."}})";
constexpr std::string_view OPENAPI_RESPONSES = R"({"Error":{"description":"Error","content":{"application/json":)"
                                               R"({"schema":{"$ref":"#/components/schemas/ErrorResponse"}}}}})";

/// "/keys/:id" becomes "/keys/{id}".
std::string openapi_path(std::string path) {
    for (size_t at = path.find_first_of(":*"); at != std::string::npos; at = path.find_first_of(":*", at)) {
        path[at] = '{';
        path.insert(std::min(path.find('/', at), path.size()), 1, '}');
    }
    return path;
}

/// "delete_keys_id"
std::string openapi_operation_id(const http::Route& route) {
    const std::string_view prefix = route.is_native() ? "/api/v1/belfry" : "";
    std::string out = lower(route.method);
    for (const char c : route.pattern.substr(prefix.size())) {
        if (std::isalnum(static_cast<unsigned char>(c)) != 0)
            out += c;
        else if (out.back() != '_')
            out += '_';
    }
    return out;
}

void write_openapi_operation(JsonWriter& json, const http::Route& route, const JsonView& described) {
    json.key(lower(route.method)).begin_object().field("operationId", openapi_operation_id(route));
    for (const std::string& name : described.keys())
        json.key(name).raw(described.get(name).dump());
    if (route.access == http::Access::open) json.key("security").raw("[]");
    write_route_policy(json.key("x-belfry-policy").begin_object(), route);
    json.end_object().end_object();
}

}  // namespace

Result<std::string> openapi_document(const http::Router& router) {
    const JsonView compiled = TRY(JsonView::parse(embedded_file("api.schemas").value_or("")));
    const auto description_of = [&compiled](const http::Route& route) {
        return compiled.get("operations").get(route.method + " " + route.pattern);
    };
    std::map<std::string, std::vector<const http::Route*>> paths;
    for (const http::Route& route : router.routes())
        if (description_of(route).is_object()) paths[openapi_path(route.pattern)].push_back(&route);

    JsonWriter json;
    json.begin_object().field("openapi", "3.1.0").key("info").raw(OPENAPI_INFO);
    json.key("security").raw(R"([{"key":[]},{"token":[]}])").key("paths").begin_object();
    for (const auto& [path, routes] : paths) {
        json.key(path).begin_object().key("parameters").raw(R"([{"$ref":"#/components/parameters/Tenant"}])");
        for (const http::Route* route : routes)
            write_openapi_operation(json, *route, description_of(*route));
        json.end_object();
    }
    json.end_object().key("components").begin_object().key("securitySchemes").raw(OPENAPI_SECURITY);
    json.key("parameters").raw(OPENAPI_PARAMETERS).key("responses").raw(OPENAPI_RESPONSES);
    json.key("schemas").raw(compiled.get("schemas").dump());
    return json.end_object().end_object().take();
}

}  // namespace belfry::api
