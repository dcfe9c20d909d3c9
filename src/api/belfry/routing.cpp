// Routing: an Alertmanager's file as YAML, or {"yaml": "...", "templates": {"name.tmpl": "..."}}.
#include "api/belfry/kinds.h"
#include "api/belfry/notification_routes.h"
#include "base/ascii.h"
#include "base/json.h"
#include "base/yaml.h"
#include "http/route_table.h"
#include "notify/routing_file.h"
#include "resource/adapter.h"

namespace belfry::api {
namespace {

/// Scalars stay strings, as the routing parser reads them, except for a route's `continue`.
void write_route_node(JsonWriter& json, const YamlNode& node) {
    if (node.is_map()) {
        json.begin_object();
        for (const auto& [key, value] : node.items()) {
            json.key(key.text());
            if (const auto flag = value.as_bool(); flag && key.text() == "continue")
                json.boolean(*flag);
            else
                write_route_node(json, value);
        }
        json.end_object();
    } else if (node.is_sequence()) {
        json.begin_array();
        for (size_t i = 0; i < node.size(); ++i)
            write_route_node(json, node.at(i));
        json.end_array();
    } else if (node.is_scalar()) {
        json.string(node.text());
    } else {
        json.null();
    }
}

/// What the form shows: the route tree, and the names of the receivers that the configuration defines.
void write_route_form(JsonWriter& json, const std::string& shown, const notify::Routing& routing) {
    const auto document = parse_yaml_document(shown);
    if (!document.ok()) return;
    const YamlNode* route = document->find("route");
    write_route_node(json.key("route"), route != nullptr ? *route : YamlNode());
    json.key("receivers").begin_array();
    for (const auto& receiver : routing.receivers)
        json.string(receiver.first);
    json.end_array();
}

http::Response show(const notify::RoutingSource& source,
                    const Result<notify::RoutingPtr>& routing,
                    std::vector<std::string> warnings) {
    JsonWriter json;
    const std::string shown = notify::shown_yaml(source.yaml);
    json.begin_object().field("yaml", shown);
    if (routing.ok()) write_route_form(json, shown, **routing);
    json.key("error");
    if (routing.ok())
        json.null();
    else
        json.string(routing.error().message);
    if (routing.ok()) warnings.insert(warnings.end(), (*routing)->warnings.begin(), (*routing)->warnings.end());
    json.key("warnings").begin_array();
    for (const std::string& warning : warnings)
        json.string(warning);
    json.end_array().field("from_file", !source.directory.empty()).end_object();
    return http::json_response(json.take());
}

notify::RoutingSource stored_routing(const NotificationParts& parts, const std::string& tenant) {
    const auto snapshot = parts.catalog.snapshot();
    const catalog::Document* document = snapshot->document(catalog::ROUTING, tenant, tenant);
    return document ? notify::routing_source(*document) : notify::RoutingSource();
}

http::Response read(const NotificationParts& parts, const http::Request& request) {
    const notify::RoutingSource source = stored_routing(parts, request.identity.tenant);
    return show(source, notify::parse_routing(source, parts.engine.config()), {});
}

/// The body is YAML whatever it is called, unless it is an object with a member `yaml`.
Result<notify::RoutingSource> read_body(const NotificationParts& parts, const http::Request& request) {
    notify::RoutingSource out;
    const std::string_view body = trim_blanks(request.body);
    const auto json = body.starts_with('{') ? JsonView::parse(body) : Result<JsonView>(JsonView());
    if (!json.ok() || !json->has("yaml")) {
        if (request.header("content-type").starts_with("application/json") && !json.ok()) return json.error();
        out.yaml = request.body;
        return out;
    }
    const auto yaml = json->get("yaml").as_string();
    if (!yaml) return make_error(Code::invalid, "yaml must be a string");
    out.yaml = *yaml;
    if (json->bool_or("keep_templates", false) && !json->has("templates"))
        out.templates = stored_routing(parts, request.identity.tenant).templates;
    const JsonView templates = json->get("templates");
    for (const std::string& name : templates.keys()) {
        const auto text = templates.get(name).as_string();
        if (!text) return make_error(Code::invalid, "templates must be an object of strings");
        out.templates.push_back({name, *text});
    }
    return out;
}

Result<http::Response> write(const NotificationParts& parts, const http::Request& request) {
    const notify::RoutingSource given = TRY(read_body(parts, request));
    std::vector<std::string> warnings;
    const resource::SaveRequest change{.author = request.identity,
                                       .spec = resource::json_view(notify::routing_document("", given).json),
                                       .warnings = &warnings};
    const notify::RoutingSource saved =
        notify::routing_source(TRY(resource::save(parts.changes, routing_kind(parts.engine), change)));
    return show(saved, notify::parse_routing(saved, parts.engine.config()), std::move(warnings));
}

}  // namespace

void add_routing_routes(http::Router& router, const NotificationParts& parts) {
    using http::Access;
    const http::RouteTable<NotificationParts> rows = {
        {"GET", "/api/v1/belfry/routing", Access::read, read},
        {"PUT", "/api/v1/belfry/routing", "notifications.write", write, {.plain_body = true}},
    };
    http::add_routes(router, parts, rows);
}

}  // namespace belfry::api
