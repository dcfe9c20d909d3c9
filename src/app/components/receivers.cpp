#include "app/components/receivers.h"

#include "forward/uplink/receiver.h"
#include "ingest/csv/listener.h"
#include "ingest/datadog/listener.h"
#include "ingest/elasticsearch/listener.h"
#include "ingest/exposition/listener.h"
#include "ingest/gelf/listener.h"
#include "ingest/haystack/blobs.h"
#include "ingest/haystack/listener.h"
#include "ingest/influx/listener.h"
#include "ingest/jaeger/listener.h"
#include "ingest/journald/listener.h"
#include "ingest/json_lines/listener.h"
#include "ingest/log_lines/listener.h"
#include "ingest/loki/listener.h"
#include "ingest/opentsdb/listener.h"
#include "ingest/otlp/listener.h"
#include "ingest/otlp/logs.h"
#include "ingest/otlp/spans.h"
#include "ingest/prometheus/listener.h"
#include "ingest/xray/listener.h"
#include "ingest/zipkin/listener.h"
#include "shard/writer.h"

namespace belfry::app {
namespace {

/// What a protocol's routes are made of.
struct Door {
    http::Router& router;
    Clock& clock;
    const config::Config& config;
    ingest::MetricSink sink;
    ingest::SpanSink spans;
    ingest::LogSink& lines;
    ingest::ReceiverStats& stats;
    codec::DecompressLimits unpacked;
};

struct Protocol {
    const char* id;
    const char* title;
    void (*add_routes)(Door door);
};

constexpr Protocol PROTOCOLS[] = {
    {"prometheus_write", "Prometheus write",
     [](Door d) { ingest::prometheus::register_routes(d.router, d.sink, d.stats, d.unpacked); }},
    {"prometheus_import", "Text import",
     [](Door d) { ingest::exposition::register_routes(d.router, d.clock, d.sink, d.stats, d.config.metric); }},
    {"influx", "InfluxDB line protocol",
     [](Door d) { ingest::influx::register_routes(d.router, d.clock, d.sink, d.lines, d.stats); }},
    {"csv", "CSV import",
     [](Door d) { ingest::csv::register_routes(d.router, d.clock, d.sink, d.stats, d.config.metric); }},
    {"json_lines", "JSON lines import",
     [](Door d) { ingest::json_lines::register_routes(d.router, d.clock, d.sink, d.stats, d.config.metric); }},
    {"opentsdb", "OpenTSDB put", [](Door d) { ingest::opentsdb::register_routes(d.router, d.sink, d.stats); }},
    {"otlp", "OpenTelemetry",
     [](Door d) {
         const auto redact = [&lines = d.lines](std::string_view bytes) { return lines.redact(bytes); };
         ingest::otlp::register_routes(
             d.router, std::make_shared<ingest::otlp::MetricsReceiver>(
                           d.clock, d.config.otlp, d.sink, d.stats, d.unpacked, redact, d.config.shards.is_enabled()));
     }},
    {"otlp_traces", "OpenTelemetry traces",
     [](Door d) { ingest::otlp::register_span_routes(d.router, d.spans, d.stats, d.unpacked); }},
    {"otlp_logs", "OpenTelemetry logs",
     [](Door d) { ingest::otlp::register_log_routes(d.router, d.lines, d.stats, d.unpacked); }},
    {"log_lines", "Log lines", [](Door d) { ingest::log_lines::register_routes(d.router, d.lines, d.stats); }},
    {"elasticsearch", "Elasticsearch bulk",
     [](Door d) { ingest::elasticsearch::register_routes(d.router, d.clock, d.lines, d.stats); }},
    {"gelf_http", "GELF over HTTP", [](Door d) { ingest::gelf::register_routes(d.router, d.clock, d.lines, d.stats); }},
    {"journal_upload", "Journal upload", [](Door d) { ingest::journald::register_routes(d.router, d.lines, d.stats); }},
    {"loki", "Loki push", [](Door d) { ingest::loki::register_routes(d.router, d.lines, d.stats, d.unpacked); }},
    {"jaeger", "Jaeger",
     [](Door d) {
         ingest::jaeger::register_routes(d.router, d.spans, d.stats, d.unpacked);
         ingest::jaeger::register_sampling(d.router, d.config.jaeger.sampling_ratio);
     }},
    {"zipkin", "Zipkin", [](Door d) { ingest::zipkin::register_routes(d.router, d.spans, d.stats); }},
    {"haystack", "Haystack", [](Door d) { ingest::haystack::register_routes(d.router, d.spans, d.stats, d.unpacked); }},
    {"datadog", "Datadog", [](Door d) { ingest::datadog::register_routes(d.router, d.spans, d.stats); }},
};

}  // namespace

Status ReceiverComponent::open() {
    for (const Protocol& protocol : PROTOCOLS) {
        const bool is_stateful = std::string_view(protocol.id) == "otlp";  // it sums up delta streams
        const bool is_here = part_ == Part::all || is_stateful == (part_ == Part::stateful);
        stats_.push_back(is_here ? &shared_.receivers.add(protocol.id, protocol.title, shared_.config.server.listen)
                                 : nullptr);
    }
    return {};
}

void ReceiverComponent::add_uplink_route(http::Router& router) {
    const config::Config& config = shared_.config;
    const codec::DecompressLimits limits{.bytes_max = config.http.decoded_bytes_max,
                                         .ratio_max = config.http.decoded_ratio_max};
    // A leader's component has a router of its own, which lacks the blob API.
    http::Router blob_routes;
    ingest::haystack::register_blob_routes(
        blob_routes,
        [this](std::string_view tenant, model::Blob blob) { return blobs_.writer().write(tenant, std::move(blob)); },
        shared_.receivers.add("haystack_blobs", "Request and response bodies", config.server.listen), limits,
        config.blob_store.blob_bytes_max);
    const http::Route& blobs = *blob_routes.find("POST", "/api/v1/belfry/blobs").route;
    forward::add_uplink_route(router,
                              {.clock = shared_.clock,
                               .files = shared_.files,
                               .receipts_path = shared_.data.forward() + "/receipts",
                               .limits = limits,
                               .handlers = {{forward::Protocol::blobs, blobs.handler}}},
                              blobs.options.body_bytes_max);
}

// Only delta points and the first points of a counter need the leader.
void ReceiverComponent::add_follower_handlers() {
    const config::Config& config = shared_.config;
    const auto receiver = std::make_shared<ingest::otlp::MetricsReceiver>(
        shared_.clock, config.otlp, metrics_.sink(shard::STATELESS_OTLP_RECEIVER),
        shared_.receivers.add("otlp", "OpenTelemetry", config.server.listen),
        codec::DecompressLimits{.bytes_max = config.http.decoded_bytes_max, .ratio_max = config.http.decoded_ratio_max},
        [this](std::string_view bytes) { return logs_.writer().redact(bytes); });
    receiver->leave_state_to_leader();
    http::Router local;
    ingest::otlp::register_routes(local, receiver);
    for (const http::Route& route : local.routes())
        shared_.follower_handlers[route.pattern] = std::bind_front(ingest::otlp::try_at_follower, route.handler);
}

void ReceiverComponent::add_routes(http::Router& router) {
    const size_t first_route = router.routes().size();
    if (part_ != Part::stateful) ingest::xray::register_sampling(router, shared_.config.xray.sampling_ratio);
    const http::HttpConfig& http = shared_.config.http;
    for (size_t i = 0; i < std::size(PROTOCOLS); i++) {
        if (stats_[i] == nullptr) continue;
        PROTOCOLS[i].add_routes(
            {.router = router,
             .clock = shared_.clock,
             .config = shared_.config,
             .sink = metrics_.sink(PROTOCOLS[i].id),
             .spans = traces_.sink(),
             .lines = logs_.writer(),
             .stats = *stats_[i],
             .unpacked = {.bytes_max = http.decoded_bytes_max, .ratio_max = http.decoded_ratio_max}});
    }
    if (part_ != Part::stateful) add_uplink_route(router);
    if (part_ == Part::stateless && shared_.cluster != nullptr) add_follower_handlers();
    for (size_t i = first_route; part_ == Part::stateless && i < router.routes().size(); ++i)
        shared_.unproxied_routes.insert(&router.routes()[i]);
}

}  // namespace belfry::app
