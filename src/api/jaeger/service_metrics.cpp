#include "api/jaeger/service_metrics.h"

#include "api/jaeger/envelope.h"
#include "api/query_context.h"
#include "base/number.h"
#include "notify/notice.h"
#include "query/promql/engine.h"
#include "query/promql/literal.h"

namespace belfry::jaeger {
namespace {

using api::TraceApiParts;
using Answer = Result<http::Response>;

constexpr int64_t INTERVAL_MS = 10'000;  // trends write a sample so often
constexpr int64_t LOOKBACK_MS = 3'600'000;
constexpr int64_t RATE_MS = 600'000;

/// A list of names as a regular expression that matches nothing else.
std::string one_of(const std::vector<std::string>& names) {
    std::string out;
    for (const std::string& name : names) {
        if (!out.empty()) out += '|';
        for (const char c : name) {
            if (std::string_view("\\.+*?()|[]{}^$").find(c) != std::string_view::npos) out += '\\';
            out += c;
        }
    }
    return promql::quote(out);
}

Result<int64_t> ms_param(const http::Request& request, std::string_view name, int64_t fallback) {
    const std::string text = request.param(name).value_or("");
    if (text.empty()) return fallback;
    const auto ms = parse_int(text);
    if (!ms || *ms <= 0)
        return make_error(Code::invalid, "unable to parse param '{}': {} is not a time in milliseconds", name, text);
    return *ms;
}

/// What a request asks about, as parts of PromQL.
struct Asked {
    std::string matchers;  // of the spans
    std::string by;        // labels that make a series
    std::string window;    // of a rate
    query::QueryRange range;
    bool operations = false;
};

Result<Asked> asked_of(const TraceApiParts& parts, const http::Request& request) {
    const std::vector<std::string> services = request.params("service");
    if (services.empty() || services[0].empty())
        return make_error(Code::invalid, "unable to parse param 'service': please provide at least one service name");
    std::vector<std::string> kinds;
    for (std::string kind : request.params("spanKind")) {
        static constexpr std::string_view KINDS[] = {"unspecified", "internal", "server",
                                                     "client",      "producer", "consumer"};
        if (std::find(std::begin(KINDS), std::end(KINDS), kind) == std::end(KINDS))
            return make_error(Code::invalid, "unable to parse param 'spanKind': unsupported span kind: '{}'", kind);
        std::transform(kind.begin(), kind.end(), kind.begin(), [](char c) { return static_cast<char>(c - 32); });
        kinds.push_back("SPAN_KIND_" + kind);
    }
    if (kinds.empty()) kinds.emplace_back("SPAN_KIND_SERVER");
    const std::string grouped = request.param("groupByOperation").value_or("");
    if (!grouped.empty() && grouped != "true" && grouped != "false" && grouped != "1" && grouped != "0")
        return make_error(Code::invalid, "unable to parse param 'groupByOperation': {} is not a boolean", grouped);
    Asked out;
    out.operations = grouped == "true" || grouped == "1";
    out.by = out.operations ? "service, span_name" : "service";
    out.matchers = fmt::format("service=~{}, span_kind=~{}", one_of(services), one_of(kinds));
    // An anchored rate is exact over whole sample intervals.
    const int64_t window_ms = TRY(ms_param(request, "ratePer", RATE_MS));
    out.window = fmt::format("{}ms", std::max(INTERVAL_MS, window_ms - window_ms % INTERVAL_MS));
    const int64_t end_ms = TRY(ms_param(request, "endTs", parts.clock.now_ms()));
    const int64_t lookback_ms = TRY(ms_param(request, "lookback", LOOKBACK_MS));
    const int64_t step_ms = TRY(ms_param(request, "step", INTERVAL_MS));
    out.range = {.start_ms = end_ms - std::min(end_ms, lookback_ms), .end_ms = end_ms, .step_ms = step_ms};
    return out;
}

void write_series(JsonWriter& json, const query::ResultSeries& series) {
    json.begin_object().key("labels").begin_array();
    for (const auto& [label, name] :
         {std::pair<std::string_view, std::string_view>{"span_name", "operation"}, {"service", "service_name"}})
        if (const std::string_view value = series.labels.get(label); !value.empty())
            json.begin_object().field("name", name).field("value", value).end_object();
    json.end_array().key("metricPoints").begin_array();
    for (size_t i = 0; i < series.samples.size(); ++i) {
        if (std::isnan(series.samples.values[i])) continue;  // nothing was called
        json.begin_object()
            .key("gaugeValue")
            .begin_object()
            .field("doubleValue", series.samples.values[i])
            .end_object()
            .field("timestamp", notify::rfc3339(series.samples.times_ms[i]))
            .end_object();
    }
    json.end_array().end_object();
}

/// `subject` is what is shown: "latencies".
Answer answer(const TraceApiParts& parts,
              const http::Request& request,
              const Asked& asked,
              const std::string& query,
              std::string_view subject,
              std::string_view help) {
    if (parts.metrics == nullptr) return make_error(Code::unavailable, "span metrics are disabled");
    query::Context context = api::query_context(request, parts.limits, parts.clock);
    const auto found = TRY(parts.metrics->run_range(query, asked.range, {}, context));
    JsonWriter json;
    json.begin_object()
        .field("name", fmt::format("service_{}{}", asked.operations ? "operation_" : "", subject))
        .field("type", "GAUGE")
        .field("help", fmt::format("{}, grouped by service{}", help, asked.operations ? " & operation" : ""))
        .key("metrics")
        .begin_array();
    for (const query::ResultSeries& series : found.series)
        write_series(json, series);
    json.end_array().end_object();
    return http::json_response(json.take());
}

}  // namespace

Answer latencies(const TraceApiParts& parts, const http::Request& request) {
    const std::string text = request.param("quantile").value_or("");
    const auto quantile = parse_double(text);
    if (!quantile || !(*quantile >= 0 && *quantile <= 1))
        return make_error(Code::invalid, "unable to parse param 'quantile': {} is not between 0 and 1", text);
    const Asked asked = TRY(asked_of(parts, request));
    const std::string query = fmt::format(  // older releases wrote only the coarse buckets
        "1000 * (histogram_quantile({0}, sum by ({1}) "
        "(sum_over_time(traces_spanmetrics_latency_distribution{{{2}}}[{3}])))"
        " or histogram_quantile({0}, sum by ({1}, le) (rate(traces_spanmetrics_latency_bucket{{{2}}}[{3}]))))",
        format_double(*quantile), asked.by, asked.matchers, asked.window);
    return answer(parts, request, asked, query, "latencies", fmt::format("{:.2f}th quantile latency", *quantile));
}

// A plain `rate` extrapolates, which overstates new series and late spans.
Answer call_rates(const TraceApiParts& parts, const http::Request& request) {
    const Asked asked = TRY(asked_of(parts, request));
    const std::string query = fmt::format("sum by ({}) (rate(traces_spanmetrics_calls_total{{{}}}[{}] anchored))",
                                          asked.by, asked.matchers, asked.window);
    return answer(parts, request, asked, query, "call_rate", "calls/sec");
}

Answer error_rates(const TraceApiParts& parts, const http::Request& request) {
    const Asked asked = TRY(asked_of(parts, request));
    const auto rate = [&](std::string_view status) {
        return fmt::format("sum by ({}) (rate(traces_spanmetrics_calls_total{{{}{}}}[{}] anchored))", asked.by,
                           asked.matchers, status, asked.window);
    };
    const std::string all = rate("");
    const std::string query =
        fmt::format("({} or 0 * {}) / ({} > 0)", rate(", status_code=\"STATUS_CODE_ERROR\""), all, all);
    return answer(parts, request, asked, query, "error_rate",
                  "error rate, computed as a fraction of errors/sec over calls/sec");
}

Answer smallest_step(const TraceApiParts&, const http::Request&) {
    return enveloped(std::to_string(INTERVAL_MS), 0);
}

}  // namespace belfry::jaeger
