#include "api/tempo/metrics.h"

#include "api/otlp_json.h"
#include "api/query_context.h"
#include "base/number.h"
#include "base/rfc3339.h"
#include "model/span_text.h"
#include "query/traceql/cached_series.h"
#include "query/traceql/parser.h"
#include "query/traceql/series.h"
#include "query/traceql/series_label.h"

namespace belfry::tempo {
namespace {

using api::TraceApiParts;
using api::write_any_value;

constexpr int64_t SECOND_MS = 1'000;
constexpr int64_t MINUTE_MS = 60 * SECOND_MS;
constexpr int64_t HOUR_MS = 60 * MINUTE_MS;
constexpr uint64_t EXEMPLARS_DEFAULT = 100;
constexpr uint64_t EXEMPLARS_MAX = 1'000;

struct RangeMs {
    int64_t from_ms = 0;
    int64_t to_ms = 0;
};

/// Seconds, also with a fraction, nanoseconds, or RFC 3339.
std::optional<int64_t> parse_time_ms(const std::string& text) {
    constexpr size_t SECONDS_DIGITS = 10;
    constexpr int64_t MS_NS = 1'000'000;
    if (const auto whole = parse_int(text)) return text.size() <= SECONDS_DIGITS ? *whole * SECOND_MS : *whole / MS_NS;
    if (const auto ms = parse_rfc3339_ms(text)) return ms;
    const auto seconds = parse_double(text);
    constexpr double SECONDS_MAX = 9e9;  // as long as nanoseconds fit 64 bits
    if (!seconds || !(std::fabs(*seconds) < SECONDS_MAX)) return std::nullopt;
    return std::llround(*seconds * SECOND_MS);
}

/// `start` and `end`, or the time `since`; an hour without any. The future has no spans.
Result<RangeMs> range_of(const TraceApiParts& parts, const http::Request& request) {
    const int64_t now_ms = parts.clock.now_ms();
    RangeMs out{0, now_ms};
    const std::string end = request.param("end").value_or("");
    if (!end.empty()) {
        const auto ms = parse_time_ms(end);
        if (!ms) return make_error(Code::invalid, "could not parse 'end' parameter: {}", end);
        out.to_ms = std::min(*ms, now_ms);
    }
    if (const std::string start = request.param("start").value_or(""); !start.empty()) {
        const auto ms = parse_time_ms(start);
        if (!ms) return make_error(Code::invalid, "could not parse 'start' parameter: {}", start);
        out.from_ms = *ms;
    } else {
        const std::string since = request.param("since").value_or("");
        const auto ms = since.empty() ? std::optional(HOUR_MS) : parse_duration_ms(since);
        if (!ms || *ms <= 0) return make_error(Code::invalid, "could not parse 'since' parameter: {}", since);
        out.from_ms = std::max<int64_t>(out.to_ms - *ms, 0);
    }
    if (out.from_ms < 0 || out.from_ms >= out.to_ms) return make_error(Code::invalid, "end must be greater than start");
    return out;
}

/// Some 240 samples, at times that people like.
int64_t default_step_ms(const RangeMs& range) {
    constexpr int64_t SAMPLES = 240;
    constexpr int64_t SMALLEST_MS = 50;
    const int64_t length_ms = range.to_ms - range.from_ms;
    const int64_t wanted_ms = length_ms / SAMPLES;
    const int64_t least_ms = length_ms < MINUTE_MS ? SMALLEST_MS : SECOND_MS;
    for (const int64_t unit_ms : {HOUR_MS, 5 * MINUTE_MS, MINUTE_MS, 15 * SECOND_MS, 5 * SECOND_MS, least_ms})
        if (wanted_ms > unit_ms) return wanted_ms / unit_ms * unit_ms;
    return least_ms;
}

query::Windows single_window(const RangeMs& range) {
    return {.grid = {.start_ms = range.to_ms, .step_ms = 1, .count = 1},
            .reference = {},
            .range_ms = range.to_ms - range.from_ms};
}

/// Samples stand at whole multiples of the step, so that they stay where they are when the same is asked a little later.
/// The last step is left out until it is over. Traces Drilldown asks for totals with one step that covers the range; aligning
/// that step would count other spans than those of the range.
Result<query::Windows> windows_of(const TraceApiParts& parts, const http::Request& request) {
    const RangeMs range = TRY(range_of(parts, request));
    const std::string text = request.param("step").value_or("");
    const auto step_ms = text.empty() ? std::optional(default_step_ms(range)) : parse_duration_ms(text);
    if (!step_ms || *step_ms <= 0) return make_error(Code::invalid, "could not parse 'step' parameter: {}", text);
    const int64_t first_ms = range.from_ms - range.from_ms % *step_ms;
    const int64_t into_ms = range.to_ms % *step_ms;
    if (into_ms != 0 && *step_ms >= range.to_ms - range.from_ms) return single_window(range);
    int64_t last_ms = range.to_ms - into_ms;
    if (into_ms != 0 && *step_ms <= parts.clock.now_ms() - last_ms) last_ms += *step_ms;
    return query::Windows{
        .grid = TRY(query::grid_of({first_ms, last_ms, *step_ms})), .reference = {}, .range_ms = *step_ms};
}

Result<size_t> exemplars_of(const http::Request& request, const traceql::SeriesQuery& query) {
    if (query.exemplars_max) return std::min<uint64_t>(*query.exemplars_max, EXEMPLARS_MAX);
    const std::string text = request.param("exemplars").value_or("");
    const auto count = text.empty() ? std::optional<uint64_t>(0) : parse_uint(text);
    if (!count) return make_error(Code::invalid, "could not parse 'exemplars' parameter: {}", text);
    return std::min(*count == 0 ? EXEMPLARS_DEFAULT : *count, EXEMPLARS_MAX);
}

void write_label(JsonWriter& json, std::string_view name, const traceql::Value& value) {
    json.begin_object().field("key", name).key("value");
    write_any_value(json, value);
    json.end_object();
}

void write_labels(JsonWriter& json, model::LabelsView labels) {
    json.key("labels").begin_array();
    std::string text;
    for (const model::Label& label : labels)
        write_label(json, label.name, traceql::label_value(label.value, text));
    json.end_array();
}

void write_exemplar(JsonWriter& json, const traceql::Exemplar& exemplar) {
    const std::string trace_id = model::hex_of(exemplar.trace_id);
    const std::string span_id = model::hex_of(exemplar.span_id);
    json.begin_object().key("labels").begin_array();
    for (const auto& [name, value] : {std::pair<std::string_view, std::string_view>{"trace:id", trace_id},
                                      {"span:id", span_id},
                                      {"resource.service.name", exemplar.service},
                                      {"name", exemplar.name}})
        write_label(json, name, traceql::Value::of(value));
    json.end_array().field("value", exemplar.value).field("timestampMs", std::to_string(exemplar.time_ms)).end_object();
}

/// What of the answer clients show as its cost. They refuse fields that they do not know.
void write_cost(JsonWriter& json, const traceql::SeriesAnswer& answer, const query::Budget& budget) {
    json.key("metrics")
        .begin_object()
        .field("inspectedTraces", answer.traces)
        .field("inspectedBytes", std::to_string(budget.bytes_read()))
        .field("completedJobs", 1)
        .field("totalJobs", 1)
        .end_object();
}

/// Runs the query of the request and lets `write` make the answer's series.
using WriteSeries = std::function<void(JsonWriter& json, const traceql::SeriesAnswer& answer, size_t series)>;
Result<http::Response> answer_with(const TraceApiParts& parts,
                                   const http::Request& request,
                                   const query::Windows& windows,
                                   bool with_exemplars,
                                   const WriteSeries& write) {
    std::string text = request.param("q").value_or("");
    if (text.empty()) text = request.param("query").value_or("");  // as Prometheus' clients call it
    const traceql::SeriesQuery query = TRY(traceql::parse_series(text));
    const size_t exemplars_max = with_exemplars ? TRY(exemplars_of(request, query)) : 0;
    query::Context context = api::query_context(request, parts.limits, parts.clock);
    query::Workers alone(0);  // spans are read by one thread, and what is left to calculate is little
    query::Workspace space(context, alone);
    const auto answer = TRY(traceql::run_cached(parts.source, query, text, {windows, exemplars_max}, space));
    JsonWriter json;
    json.begin_object().key("series").begin_array();
    for (size_t i = 0; i < answer.series.size(); ++i)
        write(json, answer, i);
    json.end_array();
    write_cost(json, answer, context);
    json.end_object();
    return http::json_response(json.take());
}

}  // namespace

Result<http::Response> query_range(const TraceApiParts& parts, const http::Request& request) {
    return answer_with(parts, request, TRY(windows_of(parts, request)), true,
                       [](JsonWriter& json, const traceql::SeriesAnswer& answer, size_t i) {
                           const query::ResultSeries& series = answer.series[i];
                           json.begin_object();
                           write_labels(json, series.labels);
                           json.key("samples").begin_array();
                           for (size_t at = 0; at < series.samples.size(); ++at)
                               json.begin_object()
                                   .field("timestampMs", std::to_string(series.samples.times_ms[at]))
                                   .field("value", series.samples.values[at])
                                   .end_object();
                           json.end_array();
                           if (!answer.exemplars[i].empty()) {
                               json.key("exemplars").begin_array();
                               for (const traceql::Exemplar& exemplar : answer.exemplars[i])
                                   write_exemplar(json, exemplar);
                               json.end_array();
                           }
                           json.end_object();
                       });
}

Result<http::Response> query_instant(const TraceApiParts& parts, const http::Request& request) {
    return answer_with(parts, request, single_window(TRY(range_of(parts, request))), false,
                       [](JsonWriter& json, const traceql::SeriesAnswer& answer, size_t i) {
                           json.begin_object();
                           write_labels(json, answer.series[i].labels);
                           json.field("value", answer.series[i].samples.values[0]).end_object();
                       });
}

}  // namespace belfry::tempo
