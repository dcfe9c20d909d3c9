#include "trend/family.h"

#include "base/bytes.h"
#include "base/utf8.h"
#include "model/service_metrics.h"

#include <bit>

namespace belfry::trend {
namespace {

constexpr double NS_PER_S = 1e9;
constexpr int64_t FIRST_BOUND_NS = 500'000;
constexpr std::string_view BOUNDS[BUCKET_COUNT] = {"0.0005", "0.001", "0.002", "0.004",  "0.008",  "0.016",
                                                   "0.032",  "0.064", "0.128", "0.256",  "0.512",  "1.024",
                                                   "2.048",  "4.096", "8.192", "16.384", "32.768", "+Inf"};

constexpr std::string_view SPAN_LABELS[] = {"service",         "span_name",         "span_kind",  "status_code",
                                            "metric_overflow", "service_namespace", "environment"};
constexpr Measure SPAN_MEASURES[] = {
    {"traces_spanmetrics_calls_total", model::MetricType::counter, SPAN_CALLS, "", "Spans."},
    {"traces_spanmetrics_latency", model::MetricType::histogram, SPAN_LATENCY, "seconds", "Span duration."},
    {"traces_spanmetrics_size_total", model::MetricType::counter, SPAN_BYTES, "bytes",
     "Size of spans in OTLP encoding."},
    {"traces_spanmetrics_latency_min", model::MetricType::gauge, SPAN_SPREAD, "seconds",
     "Shortest span duration since the previous sample."},
    {"traces_spanmetrics_latency_max", model::MetricType::gauge, SPAN_SPREAD + 1, "seconds",
     "Longest span duration since the previous sample."},
    {"traces_spanmetrics_latency_squares_total", model::MetricType::counter, SPAN_SPREAD + 2, "",
     "Sum of squared span durations in seconds, for computing the standard deviation."},
    {"traces_spanmetrics_latency_distribution", model::MetricType::gauge_histogram, 0, "seconds",
     "Durations of the spans since the previous sample, for accurate percentiles."},
};

constexpr std::string_view EDGE_LABELS[] = {"client",
                                            "server",
                                            "connection_type",
                                            "virtual_node",
                                            "metric_overflow",
                                            "client_service_namespace",
                                            "client_environment",
                                            "server_service_namespace",
                                            "server_environment"};
constexpr Measure EDGE_MEASURES[] = {
    {"traces_service_graph_request_total", model::MetricType::counter, EDGE_CALLS, "", "Calls between services."},
    {"traces_service_graph_request_failed_total", model::MetricType::counter, EDGE_FAILED, "",
     "Failed calls between services."},
    {"traces_service_graph_request_server_seconds", model::MetricType::histogram, EDGE_SERVER, "seconds",
     "Call duration as measured by the server."},
    {"traces_service_graph_request_client_seconds", model::MetricType::histogram, EDGE_CLIENT, "seconds",
     "Call duration as measured by the client."},
    {"traces_service_graph_request_server_seconds_distribution", model::MetricType::gauge_histogram, 0, "seconds",
     "Server durations of the calls since the previous sample, for accurate percentiles."},
};

constexpr std::string_view CORRECTION_LABELS[] = {"service", "span_kind", "service_namespace", "environment"};
constexpr Measure CORRECTION_MEASURES[] = {
    {"traces_spanmetrics_wrapper_calls_total", model::MetricType::counter, WRAPPER_CALLS, "",
     "Server and consumer spans that have a child of the same kind and service."},
    {"traces_spanmetrics_wrapper_errors_total", model::MetricType::counter, WRAPPER_ERRORS, "",
     "Failed wrapper spans whose child failed too."},
    {"traces_spanmetrics_late_errors_total", model::MetricType::counter, LATE_ERRORS, "",
     "Spans whose error status was reported separately from the span."},
};

constexpr std::string_view OUTCOMES[OUTCOME_COUNT] = {"success", "error", "unknown"};
constexpr std::string_view REQUEST_LABELS[] = {"service", "service_namespace", "environment", "operation"};
constexpr std::array<Measure, 2> request_measures(size_t outcomes) {
    return {
        {{model::SERVICE_REQUESTS_METRIC, model::MetricType::counter, REQUESTS, "", "Requests of a service by outcome.",
          outcomes},
         {"belfry_service_request_duration_seconds", model::MetricType::histogram, 0, "seconds", "Request duration."}}};
}
constexpr auto REQUEST_MEASURES = request_measures(OUTCOME_COUNT - 1);
constexpr auto CAPTURED_REQUEST_MEASURES = request_measures(OUTCOME_COUNT);
constexpr int8_t REQUEST_SCHEMA = 3;  // buckets are 9% wide; every sample of a counter repeats all of them

constexpr std::string_view ROLLUP_LABELS[] = {"service", "service_namespace", "environment"};
constexpr Measure MINUTE_MEASURES[] = {{model::MINUTE_ROLLUP.metric, model::MetricType::gauge_histogram, 0, "seconds",
                                        "Durations of a service's requests in the preceding minute."}};
constexpr Measure QUARTER_MEASURES[] = {{model::QUARTER_ROLLUP.metric, model::MetricType::gauge_histogram, 0, "seconds",
                                         "Durations of a service's requests in the preceding 15 minutes."}};
constexpr int8_t ROLLUP_SCHEMA = 5;  // buckets are 2.2% wide

constexpr std::string_view INFO_LABELS[] = {"service",       "service_namespace", "environment",    "version",
                                            "k8s_namespace", "workload",          "instance",       "host",
                                            "pod",           "container",         "metric_overflow"};
constexpr Measure INFO_MEASURES[] = {
    {"belfry_service_info", model::MetricType::gauge, 0, "", "1 for each instance of a service that sends spans."}};

constexpr Measure UNTRACED_MEASURES[] = {
    {"belfry_service_untraced_calls_total", model::MetricType::counter, EDGE_CALLS, "",
     "Captured calls from a process without spans to a service with spans."},
    {"belfry_service_untraced_calls_failed_total", model::MetricType::counter, EDGE_FAILED, "",
     "Failed calls from a process without spans to a service with spans."},
    {"belfry_service_untraced_calls_distribution", model::MetricType::gauge_histogram, 0, "seconds",
     "Durations of the untraced calls since the previous sample."},
};

constexpr std::string_view RESPONSE_LABELS[] = {"service", "service_namespace", "environment", "operation",
                                                "status_class"};
constexpr Measure RESPONSE_MEASURES[] = {{"belfry_service_http_responses_total", model::MetricType::counter, 0, "",
                                          "Captured HTTP responses of a service by status class."}};
constexpr std::string_view UNPARSED_LABELS[] = {"client",
                                                "server",
                                                "connection_type",
                                                "virtual_node",
                                                "metric_overflow",
                                                "client_service_namespace",
                                                "client_environment",
                                                "server_service_namespace",
                                                "server_environment",
                                                "reason"};
constexpr Measure UNPARSED_MEASURES[] = {{"belfry_service_unparsed_bytes_total", model::MetricType::counter, 0, "bytes",
                                          "Captured TCP traffic that is encrypted or of an unsupported protocol."}};
constexpr Measure GAP_MEASURES[] = {{"belfry_service_capture_gaps_total", model::MetricType::counter, 0, "",
                                     "Gaps that dropped events have left in the connections of a service."}};

constexpr std::string_view KINDS[] = {"SPAN_KIND_UNSPECIFIED", "SPAN_KIND_INTERNAL", "SPAN_KIND_SERVER",
                                      "SPAN_KIND_CLIENT",      "SPAN_KIND_PRODUCER", "SPAN_KIND_CONSUMER"};

constexpr Family FAMILIES[] = {
    {0, SPAN_LABELS, SPAN_MEASURES, SPAN_SPREAD + SPREAD_CELLS, SPAN_LATENCY, SPAN_SPREAD, 2},
    {1, EDGE_LABELS, EDGE_MEASURES, EDGE_CLIENT + HISTOGRAM_CELLS, EDGE_SERVER, 0, 4},
    {2, CORRECTION_LABELS, CORRECTION_MEASURES, LATE_ERRORS + 1, 0, 0, 2},
    {.number = 3,
     .labels = REQUEST_LABELS,
     .measures = REQUEST_MEASURES,
     .cells = REQUESTS_EXACT + OUTCOME_COUNT,
     .schema = REQUEST_SCHEMA,
     .is_cumulative = true},
    {.number = 4,
     .labels = ROLLUP_LABELS,
     .measures = MINUTE_MEASURES,
     .cells = 1,
     .schema = ROLLUP_SCHEMA,
     .window_ms = model::MINUTE_ROLLUP.window_ms},
    {.number = 5,
     .labels = ROLLUP_LABELS,
     .measures = QUARTER_MEASURES,
     .cells = RANK_SEEN_MS + model::REQUEST_RANKS,
     .schema = ROLLUP_SCHEMA,
     .window_ms = model::QUARTER_ROLLUP.window_ms},
    {.number = 6, .labels = INFO_LABELS, .measures = INFO_MEASURES, .cells = 1, .window_ms = 60'000},
    {.number = 7,
     .labels = REQUEST_LABELS,
     .measures = CAPTURED_REQUEST_MEASURES,
     .cells = REQUESTS_EXACT + OUTCOME_COUNT,
     .schema = REQUEST_SCHEMA,
     .is_cumulative = true},
    {8, EDGE_LABELS, UNTRACED_MEASURES, EDGE_CLIENT + HISTOGRAM_CELLS},
    {9, RESPONSE_LABELS, RESPONSE_MEASURES, 1},
    {10, UNPARSED_LABELS, UNPARSED_MEASURES, 1},
    {11, ROLLUP_LABELS, GAP_MEASURES, 1},
};

std::vector<Column> make_columns(const Family& family) {
    using Reads = Column::Reads;
    std::vector<Column> out;
    for (const Measure& measure : family.measures) {
        const std::string name(measure.name);
        for (size_t i = 0; i < measure.outcomes; ++i)
            out.push_back({Reads::counter, measure.cell + i, 0, name, {}, OUTCOMES[i]});
        if (measure.outcomes > 0) continue;
        if (measure.type == model::MetricType::gauge_histogram || family.is_cumulative) {
            out.push_back({Reads::sketch, 0, 0, name, {}});
            continue;
        }
        if (family.spread_cell > 0 && measure.cell >= family.spread_cell) {
            out.push_back({measure.type == model::MetricType::gauge ? Reads::extreme : Reads::squares,
                           measure.cell,
                           0,
                           name,
                           {}});
            continue;
        }
        if (measure.type != model::MetricType::histogram) {
            out.push_back(
                {measure.type == model::MetricType::counter ? Reads::counter : Reads::one, measure.cell, 0, name, {}});
            continue;
        }
        for (size_t i = 0; i < BUCKET_COUNT; ++i)
            out.push_back({Reads::bucket, measure.cell, i, name + "_bucket", BOUNDS[i]});
        out.push_back({Reads::sum, measure.cell, 0, name + "_sum", {}});
        out.push_back({Reads::count, measure.cell, 0, name + "_count", {}});
    }
    return out;
}

class Decoder final : public ingest::LabelDecoder {
  public:
    uint32_t protocol_id() const override { return 30; }
    Status decode(std::string_view wire, std::vector<model::Label>& labels, std::vector<std::string>&) const override {
        ByteReader in(wire);
        uint8_t number = 0;
        uint8_t place = 0;
        const bool complete = in.le(&number) && in.le(&place);
        if (number >= LATE_SERIES) {
            number -= LATE_SERIES;
            labels.push_back({"late", "true"});
        }
        if (!complete || number >= std::size(FAMILIES) || place >= columns_of(FAMILIES[number]).size())
            return make_error(Code::invalid, "invalid span metrics series");
        const Column& column = columns_of(FAMILIES[number])[place];
        labels.push_back({model::METRIC_NAME, column.metric});
        if (!column.bound.empty()) labels.push_back({"le", column.bound});
        if (!column.outcome.empty()) labels.push_back({"outcome", column.outcome});
        for (const std::string_view name : FAMILIES[number].labels) {
            std::string_view value;
            if (!in.sized(&value)) return make_error(Code::invalid, "span metrics labels are truncated");
            labels.push_back({name, value});
        }
        if (std::string_view node; in.sized(&node)) labels.push_back({"capture_node", node});
        return {};
    }
};

}  // namespace

size_t bucket_of(int64_t duration_ns) {
    if (duration_ns <= FIRST_BOUND_NS) return 0;
    const auto halves = static_cast<uint64_t>((duration_ns - 1) / FIRST_BOUND_NS);  // a bound belongs to its bucket
    return std::min<size_t>(static_cast<size_t>(std::bit_width(halves)), BUCKET_COUNT - 1);
}

void observe_spread(uint64_t* spread, int64_t duration_ns) {
    const uint64_t shown = static_cast<uint64_t>(duration_ns) + 1;
    if (spread[0] == 0 || shown < spread[0]) spread[0] = shown;
    spread[1] = std::max(spread[1], shown);
    const double seconds = static_cast<double>(duration_ns) / NS_PER_S;
    spread[2] = std::bit_cast<uint64_t>(std::bit_cast<double>(spread[2]) + seconds * seconds);
}

const Family& span_family() {
    return FAMILIES[0];
}

const Family& edge_family() {
    return FAMILIES[1];
}

const Family& correction_family() {
    return FAMILIES[2];
}

const Family& request_family() {
    return FAMILIES[3];
}

const Family& minute_rollup_family() {
    return FAMILIES[4];
}

const Family& quarter_rollup_family() {
    return FAMILIES[5];
}

const Family& info_family() {
    return FAMILIES[6];
}

const Family& captured_request_family() {
    return FAMILIES[7];
}

const Family& untraced_call_family() {
    return FAMILIES[8];
}

const Family& http_response_family() {
    return FAMILIES[9];
}

const Family& unparsed_traffic_family() {
    return FAMILIES[10];
}

const Family& capture_gap_family() {
    return FAMILIES[11];
}

std::string_view kind_label(model::SpanKind kind) {
    return KINDS[static_cast<size_t>(kind)];
}

std::span<const Column> columns_of(const Family& family) {
    static const auto all = [] {
        std::array<std::vector<Column>, std::size(FAMILIES)> out;
        for (const Family& one : FAMILIES)
            out[one.number] = make_columns(one);
        return out;
    }();
    return all[family.number];
}

bool has_value(const Column& column, std::span<const uint64_t> cells) {
    if (column.reads == Column::Reads::sketch) return false;
    return column.reads != Column::Reads::extreme || cells[column.cell] > 0;
}

double value_of(const Column& column, std::span<const uint64_t> cells) {
    const auto up_to = [&](size_t buckets) {
        uint64_t out = 0;
        for (size_t i = 0; i < buckets; ++i)
            out += cells[column.cell + 1 + i];
        return static_cast<double>(out);
    };
    switch (column.reads) {
        case Column::Reads::counter: return static_cast<double>(cells[column.cell]);
        case Column::Reads::bucket: return up_to(column.bucket + 1);
        case Column::Reads::sum: return static_cast<double>(cells[column.cell]) / NS_PER_S;
        case Column::Reads::count: return up_to(BUCKET_COUNT);
        case Column::Reads::extreme: return static_cast<double>(cells[column.cell] - 1) / NS_PER_S;
        case Column::Reads::squares: return std::bit_cast<double>(cells[column.cell]);
        case Column::Reads::one: return 1;
        case Column::Reads::sketch: break;
    }
    return 0;
}

bool is_key(const Family& family, std::string_view bytes) {
    ByteReader in(bytes);
    std::string_view value;
    for (size_t i = 0; i < family.labels.size(); ++i)
        if (!in.sized(&value) || value.size() > LABEL_BYTES_MAX) return false;
    return in.done();
}

void put_label(std::string& key, std::string_view text) {
    text = text.substr(0, LABEL_BYTES_MAX);
    put_sized(key, text.substr(0, utf8_prefix(text)));
}

const ingest::LabelDecoder& trend_label_decoder() {
    static const Decoder decoder;
    return decoder;
}

}  // namespace belfry::trend
