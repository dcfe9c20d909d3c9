#include "api/loki/loki_api.h"

#include "api/loki/handlers.h"
#include "api/trace_api.h"
#include "base/build_info.h"
#include "base/json.h"
#include "http/route_table.h"

namespace belfry::loki {
namespace {

/// What clients learn from the version: 3 and later sort labels by where they come from.
constexpr std::string_view VERSION = "3.5.0";

http::Response build_info(const LokiParts& /*parts*/, const http::Request& /*request*/) {
    JsonWriter json;
    json.begin_object()
        .field("version", VERSION)
        .field("revision", emulated_revision())
        .field("branch", "")
        .field("buildUser", "")
        .field("buildDate", "")
        .field("goVersion", "");
    json.end_object();
    return http::json_response(json.take());
}

/// Grafana's application for logs asks for it before it shows anything; it leaves out patterns when they are not said to be there.
http::Response drilldown_limits(const LokiParts& /*parts*/, const http::Request& /*request*/) {
    JsonWriter json;
    json.begin_object()
        .key("limits")
        .begin_object()
        .field("discover_log_levels", true)
        .field("max_entries_limit_per_query", LINES_MAX)
        .field("volume_enabled", true)
        .end_object()
        .field("pattern_ingester_enabled", true)
        .field("version", VERSION)
        .end_object();
    return http::json_response(json.take());
}

/// In the words of Loki's configuration.
http::Response tenant_limits(const LokiParts& /*parts*/, const http::Request& /*request*/) {
    http::Response out;
    out.content_type = "text/plain; charset=utf-8";
    out.body =
        fmt::format("discover_log_levels: true\nmax_entries_limit_per_query: {}\nvolume_enabled: true\n", LINES_MAX);
    return out;
}

}  // namespace

http::Response success(std::string_view data) {
    std::string out = R"({"status":"success","data":)";
    out.reserve(out.size() + data.size() + 1);
    (out += data) += '}';
    return http::json_response(std::move(out));
}

}  // namespace belfry::loki

namespace belfry::api {

void add_loki_routes(http::Router& router, const LokiParts& parts) {
    using http::Access;
    const http::RouteTable<LokiParts> rows = {
        {"GET POST", "/loki/api/v1/query_range", Access::read, loki::query_range},
        {"GET POST", "/loki/api/v1/query", Access::read, loki::query_instant},
        {"GET", "/loki/api/v1/tail", Access::read, loki::tail},
        {"GET POST", "/loki/api/v1/format_query", Access::read, loki::format_query},
        {"GET POST", "/loki/api/v1/labels", Access::read, loki::labels},
        {"GET POST", "/loki/api/v1/label", Access::read, loki::labels},
        {"GET POST", "/loki/api/v1/label/:name/values", Access::read, loki::label_values},
        {"GET POST", "/loki/api/v1/series", Access::read, loki::series},
        {"GET POST", "/loki/api/v1/index/stats", Access::read, loki::index_stats},
        {"GET POST", "/loki/api/v1/index/volume", Access::read, loki::volume},
        {"GET POST", "/loki/api/v1/index/volume_range", Access::read, loki::volume_range},
        {"GET POST", "/loki/api/v1/detected_labels", Access::read, loki::detected_labels},
        {"GET POST", "/loki/api/v1/detected_fields", Access::read, loki::detected_fields},
        {"GET POST", "/loki/api/v1/detected_field/:name/values", Access::read, loki::detected_values},
        {"GET POST", "/loki/api/v1/patterns", Access::read, loki::patterns},
        {"GET", "/loki/api/v1/status/buildinfo", Access::read, loki::build_info},
        {"GET", "/loki/api/v1/drilldown-limits", Access::read, loki::drilldown_limits},
        {"GET", "/config/tenant/v1/limits", Access::read, loki::tenant_limits},
    };
    http::add_routes(router, parts, rows, {.refuse = [](const Error& error) { return or_sentence(error); }});
}

}  // namespace belfry::api
