#include "api/query_context.h"

#include "api/belfry/services.h"
#include "api/haystack/blobs.h"
#include "api/loki/loki_api.h"
#include "api/loki/tails.h"
#include "api/monasca/logs.h"
#include "api/monasca/monasca_api.h"
#include "api/prometheus/bulk_api.h"
#include "api/prometheus/prometheus_api.h"
#include "api/query_warnings.h"
#include "codec/protobuf.h"
#include "http/grpc.h"
#include "query/workers.h"
#include "support/stored_sources.h"

#include <doctest/doctest.h>

namespace belfry::api {
namespace {

struct EmptyMetricAdmin final : MetricAdmin {
    TsdbStatus tsdb_status(std::string_view, size_t) const override { return {}; }
    std::vector<model::MetricMetadata> metadata(std::string_view, std::string_view, size_t) const override {
        return {};
    }
    Result<MetricList> metrics(query::Context&, std::string_view, size_t) const override { return MetricList(); }
    Status compact() override { return {}; }
    bool ready() const override { return true; }
};

/// The APIs that query metrics, logs, traces and blobs.
struct QueryApis : tests::StoredSources {
    query::Workers workers{0};
    const promql::Engine engine{metrics, workers};
    EmptyMetricAdmin admin;
    loki::Tails tails{clock};
    PrometheusApi prometheus{engine, metrics, admin, clock, {.exemplars = &exemplars}};
    BulkApi bulk{metrics, admin, clock, {}};
    monasca::MonascaApi monasca_api{{metrics, exemplars, workers, clock, {}, {}}};
    http::Router router;

    QueryApis() {
        prometheus.add_routes(router);
        bulk.add_routes(router);
        monasca_api.add_routes(router);
        monasca::add_log_routes(router, {logs, clock, {}});
        add_loki_routes(router, {logs, clock, workers, {}, &tails});
        add_service_routes(router, {engine, clock, {}});
        const TraceApiParts parts{.source = traces, .clock = clock, .limits = {}, .metrics = &engine, .logs = &logs};
        add_trace_apis(router, parts);
        add_blob_routes(router, {parts, blobs});
    }
};

std::string proto_field(uint32_t number, std::string_view bytes) {
    std::string out;
    codec::ProtoWriter(out).bytes(number, bytes);
    return out;
}

std::string proto_number(uint32_t number, uint64_t value) {
    std::string out;
    codec::ProtoWriter(out).varint(number, value);
    return out;
}

/// For every route that runs a query, at least one of these is valid.
std::vector<http::Request> http_requests() {
    using Parameters = std::vector<std::pair<std::string, std::string>>;
    const std::vector<Parameters> all = {
        {},
        {{"query", "up"},
         {"match[]", "up"},
         {"metric", "up"},
         {"start", "1789999000"},
         {"end", "1790000000"},
         {"step", "60"}},
        {{"query", R"({app="shop"})"}, {"start", "1789999000"}, {"end", "1790000000"}, {"step", "60"}},
        {{"query", R"(rate({app="shop"}[1m]))"}},
        {{"q", "{} | rate()"}, {"start", "1789999000"}, {"end", "1790000000"}},
        {{"name", "up"}, {"dimension_name", "job"}, {"statistics", "avg"}, {"start_time", "2026-09-21T00:00:00Z"}},
        {{"service", "web"},
         {"serviceName", "web"},
         {"selection", "{}"},
         {"trace", "ab"},
         {"traceIds", R"(["ab"])"},
         {"text", "a"}},
        {{"traceIds", "ab,cd"}, {"endTs", "1790000000000"}, {"service", "web"}, {"quantile", "0.5"}},
        {{"serviceName", "web"}, {"startTime", "1789999000000000"}, {"endTime", "1790000000000000"}},
        {{"query.service_name", "web"},
         {"query.start_time_min", "2026-09-21T00:00:00Z"},
         {"query.start_time_max", "2026-09-22T00:00:00Z"},
         {"start_time", "2026-09-21T00:00:00Z"},
         {"end_time", "2026-09-22T00:00:00Z"}},
    };
    std::vector<http::Request> out;
    for (const Parameters& parameters : all) {
        http::Request& request = out.emplace_back();
        for (const auto& [name, value] : parameters)
            request.query.add(name, value);
    }
    out.emplace_back(out[2]).headers = {{"connection", "Upgrade"},
                                        {"upgrade", "websocket"},
                                        {"sec-websocket-version", "13"},
                                        {"sec-websocket-key", "dGhlIHNhbXBsZSBub25jZQ=="}};
    out.emplace_back().body =
        R"({"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"traceql-search","arguments":{"query":"{}"}}})";
    // Remote read, as one literal of snappy.
    const std::string read =
        proto_field(1, proto_number(2, 1) + proto_field(3, proto_field(2, "job") + proto_field(3, "a")));
    out.emplace_back().body =
        std::string{static_cast<char>(read.size()), static_cast<char>((read.size() - 1) << 2)} + read;
    return out;
}

std::vector<http::Request> grpc_requests() {
    constexpr uint64_t END_S = tests::StoredSources::NOW_MS / 1'000;
    constexpr uint64_t START_S = END_S - 1'000;
    const std::string haystack_search = proto_number(2, START_S * 1'000'000) + proto_number(3, END_S * 1'000'000);
    const std::vector<std::string> messages = {
        "",
        proto_field(1, "abababababababab"),
        proto_field(1, "{} | rate()") + proto_number(2, START_S * 1'000'000'000) +
            proto_number(3, END_S * 1'000'000'000),
        haystack_search + proto_number(4, 10),          // a limit
        haystack_search + proto_number(4, 60'000'000),  // an interval
    };
    std::vector<http::Request> out;
    for (const std::string& message : messages) {
        http::Request& request = out.emplace_back();
        request.http2 = true;
        request.headers["content-type"] = "application/grpc";
        request.body = http::write_grpc_frame(message);
    }
    return out;
}

/// The responses of a route to all requests, from a client that has disconnected.
std::string responses_after_disconnect(const http::Route& route) {
    std::string out;
    for (http::Request& request : route.options.grpc ? grpc_requests() : http_requests()) {
        request.method = route.method;
        request.path = route.pattern;
        for (const char* name : {"id", "trace", "span", "name", "key", "service", "tag"})
            request.path_params[name] = "ab";
        request.path_params["rest"] = "a/b/values";
        request.disconnected = std::make_shared<std::atomic<bool>>(true);
        const http::Response response = route.handler(request);
        out += fmt::format("\n{} {}", response.status, response.body.substr(0, 200));
        for (const auto& fields : {response.headers, response.trailers})
            for (const auto& [name, value] : fields)
                out += " " + value;
    }
    return out;
}

/// The ends of the paths that read no source.
constexpr std::string_view WITHOUT_QUERY[] = {
    "/format_query", "/parse_query", "/metadata",  "/alertmanagers",  "/buildinfo",        "/runtimeinfo",
    "/flags",        "/tsdb",        "/walreplay", "/belfry/metrics", "/belfry/functions", "/drilldown-limits",
    "/v1/limits",    "/echo",        "/minstep",   "/transform",      "/config.json",
};

TEST_CASE("every read route cancels its query when the client disconnects") {
    const QueryApis apis;
    size_t routes = 0;
    for (const http::Route& route : apis.router.routes()) {
        const auto is_route = [&](std::string_view end) { return route.pattern.ends_with(end); };
        if (route.access != http::Access::read ||
            std::any_of(std::begin(WITHOUT_QUERY), std::end(WITHOUT_QUERY), is_route))
            continue;
        ++routes;
        const std::string responses = responses_after_disconnect(route);
        CHECK_MESSAGE(responses.find("canceled") != std::string::npos, route.method, " ", route.pattern, responses);
    }
    CHECK(routes > 150);
}

TEST_CASE("a subrequest has the tenant of its request and reports warnings in its response") {
    const ManualClock clock(0);
    http::Router router;
    router.add("GET", "/api/v1/belfry/things", http::Access::read, [&](const http::Request& request) {
        const query::Context context = query_context(subrequest_of(request), {}, clock);
        CHECK(context.warnings()->add("incomplete for " + context.tenant()));
        return http::json_response("{}");
    });
    add_query_warnings(router);
    http::Request sent;
    sent.identity.tenant = "acme";
    CHECK(router.routes()[0].handler(sent).body == R"({"warnings":["incomplete for acme"]})");
}

}  // namespace
}  // namespace belfry::api
