#include "api/alertmanager/alertmanager_api.h"
#include "base/build_info.h"
#include "base/version.h"
#include "notify/matchers.h"

namespace belfry::api {

void write_texts(JsonWriter& json, std::string_view name, const std::vector<std::string>& texts) {
    json.key(name).begin_array();
    for (const std::string& text : texts)
        json.string(text);
    json.end_array();
}

Result<model::Matchers> filter_of(const http::Request& request) {
    model::Matchers out;
    for (const std::string& text : request.query.all("filter")) {
        const model::Matchers one = TRY(notify::parse_matchers(text).context("filter"));
        out.insert(out.end(), one.begin(), one.end());
    }
    return out;
}

namespace {

http::Response status(const AlertmanagerParts& parts, const http::Request& request, const std::string& start) {
    const std::string& tenant = request.identity.tenant;
    const auto snapshot = parts.catalog.snapshot();
    const catalog::Document* routing = snapshot->document(catalog::ROUTING, tenant, tenant);
    JsonWriter json;
    json.begin_object().key("cluster").begin_object().field("name", "belfry").field("status", "ready");
    json.key("peers").begin_array().end_array().end_object();
    json.key("config")
        .begin_object()
        .field("original", routing ? notify::shown_yaml(notify::routing_source(*routing).yaml) : "")
        .end_object();
    json.field("uptime", start).key("versionInfo").begin_object().field("branch", "").field("buildDate", "");
    json.field("buildUser", "").field("goVersion", "").field("revision", build_commit()).field("version", VERSION);
    json.end_object().end_object();
    return http::json_response(json.take());
}

http::Response receivers(const AlertmanagerParts& parts, const http::Request& request) {
    std::set<std::string> names;
    const auto methods = parts.catalog.snapshot()->documents(catalog::NOTIFICATION_METHOD);
    for (const auto& [id, document] : *methods)
        if (document->tenant == request.identity.tenant) names.insert(document->name);
    const notify::RoutingPtr routing = parts.engine.catalog_view().routing(request.identity.tenant);
    for (const auto& [name, receiver] : routing->receivers)
        names.insert(name);
    JsonWriter json;
    json.begin_array();
    for (const std::string& name : names)
        json.begin_object().field("name", name).end_object();
    json.end_array();
    return http::json_response(json.take());
}

}  // namespace

void add_alertmanager_status_routes(http::Router& router, const AlertmanagerParts& parts) {
    using http::Access;
    const auto status_now = [start = notify::rfc3339(parts.clock.now_ms())](const auto& of, const auto& request) {
        return status(of, request, start);
    };
    const http::RouteTable<AlertmanagerParts> rows = {
        {"GET", "/api/v2/status", Access::read, status_now},
        {"GET", "/api/v2/receivers", Access::read, receivers},
    };
    http::add_routes(router, parts, rows, ALERTMANAGER_STYLE);
}

void add_alertmanager_routes(http::Router& router, const AlertmanagerParts& parts) {
    add_alert_routes(router, parts);
    add_alertmanager_silence_routes(router, parts);
    add_alertmanager_status_routes(router, parts);
}

}  // namespace belfry::api
