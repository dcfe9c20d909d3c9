#include "api/belfry/route_list.h"

#include "api/belfry/openapi.h"
#include "base/json.h"
#include "http/route_table.h"

namespace belfry::api {
namespace {

std::string_view name_of(http::Access access) {
    switch (access) {
        case http::Access::open: return "open";
        case http::Access::ingest: return "ingest";
        case http::Access::read: return "read";
        case http::Access::edit: return "edit";
        case http::Access::change: return "change";
    }
    return "";
}

Result<http::Response> list(const http::Router* router, const http::Request&) {
    JsonWriter json;
    json.begin_object().key("routes").begin_array();
    for (const http::Route& route : router->routes()) {
        json.begin_object()
            .field("method", route.options.grpc ? "gRPC" : route.method)
            .field("path", route.pattern)
            .field("access", name_of(route.access));
        write_route_policy(json, route);
        json.end_object();
    }
    json.end_array().end_object();
    return http::json_response(json.take());
}

Result<http::Response> get_openapi(const http::Router* router, const http::Request&) {
    return http::json_response(TRY(openapi_document(*router)));
}

}  // namespace

void write_route_policy(JsonWriter& json, const http::Route& route) {
    // Each in the order of its enum.
    constexpr std::string_view SCOPE_NAMES[] = {"tenant", "default_tenant", "installation"};
    constexpr std::string_view CREDENTIAL_NAMES[] = {"none", "token", "unless_local", "always"};
    constexpr std::string_view PLACEMENT_NAMES[] = {"automatic", "any_node", "leader", "this_node"};
    const http::Action& action = route.access.action();
    json.field("action", action.name).field("action_description", action.description);
    json.field("scope", SCOPE_NAMES[static_cast<size_t>(action.scope)]);
    json.field("credential", CREDENTIAL_NAMES[static_cast<size_t>(action.credential)]);
    json.field("placement", PLACEMENT_NAMES[static_cast<size_t>(route.placement())]);
}

void add_route_list(http::Router& router) {
    const http::RouteTable<const http::Router*> rows = {
        {"GET", "/api/v1/belfry/routes", http::Access::read, list},
        {"GET", "/api/v1/belfry/openapi.json", http::Access::read, get_openapi},
    };
    http::add_routes(router, &router, rows);
}

}  // namespace belfry::api
