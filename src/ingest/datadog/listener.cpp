#include "ingest/datadog/listener.h"

#include "base/version.h"
#include "codec/lenient_json.h"
#include "http/route_table.h"
#include "ingest/datadog/decode.h"
#include "ingest/traces/span_answer.h"

namespace belfry::ingest::datadog {
namespace {

struct Version {
    std::string_view path;
    Status (*decode)(std::string_view body, TraceMapper& to);
    bool takes_json;
    bool tells_rates;  // the answer says which share of its traces a service is to send
};
constexpr Version VERSIONS[] = {
    {"/v0.3/traces", &decode_maps, true, false},
    {"/v0.4/traces", &decode_maps, true, true},
    {"/v0.5/traces", &decode_rows, false, true},
};

Status decode(const Version& version, const http::Request& request, TraceMapper& to) {
    const bool json = version.takes_json && request.header("content-type").starts_with("application/json");
    const uint64_t bytes_max = json ? JSON_BODY_BYTES_MAX : BODY_BYTES_MAX;
    if (request.body.size() > bytes_max)
        return make_error(Code::too_large, "body has {} bytes, limit {}; send fewer spans per request",
                          request.body.size(), bytes_max);
    return json ? decode_json(TRY(codec::parse_lenient_json(request.body)), to) : version.decode(request.body, to);
}

http::Response accepted(const Version& version) {
    if (!version.tells_rates) return text_answer(200, "OK\n");
    // of every service and environment without a rate of its own
    return http::json_response(R"({"rate_by_service":{"service:,env:":1}})");
}

struct Parts {
    SpanSink sink;
    ReceiverStats& stats;
};

http::Response take(const Version& version, const Parts& parts, const http::Request& request) {
    SpanBuilder builder;
    TraceMapper mapper(builder, {.language = request.header("datadog-meta-lang"),
                                 .tracer_version = request.header("datadog-meta-tracer-version"),
                                 .container = request.header("datadog-container-id")});
    if (Status decoded = decode(version, request, mapper); !decoded.ok())
        return answer_spans(report_request(std::move(decoded).error(), parts.stats));
    if (builder.batch().spans.empty()) return accepted(version);  // how tracers ask whether anybody is there
    const Status stored = store_spans(builder, parts.sink, request, parts.stats);
    return stored.ok() ? accepted(version) : answer_spans(stored);
}

/// Tracers drop traces themselves only when somebody takes their statistics, and keep events as such when `span_events`
/// says so.
http::Response describe(const Parts&, const http::Request&) {
    JsonWriter json;
    json.begin_object().field("version", VERSION).key("endpoints").begin_array();
    for (const Version& version : VERSIONS)
        json.string(version.path);
    json.end_array().field("client_drop_p0s", false).field("span_events", true).field("span_meta_structs", false);
    return http::json_response(json.end_object().take());
}

}  // namespace

void register_routes(http::Router& router, const SpanSink& sink, ReceiverStats& stats) {
    http::RouteTable<Parts> rows = {{"GET", "/info", http::Access::open, describe}};
    for (const Version& version : VERSIONS) {
        const auto handler = [&version](const Parts& parts, const http::Request& request) {
            return take(version, parts, request);
        };
        rows.push_back({"PUT POST",
                        std::string(version.path),
                        http::Access::ingest,
                        handler,
                        {.plain_body = true, .body_bytes_max = BODY_BYTES_MAX}});
    }
    http::add_routes(router, {sink, stats}, rows);
}

}  // namespace belfry::ingest::datadog
