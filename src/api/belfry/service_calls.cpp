#include "api/belfry/service_calls.h"

#include "base/number.h"

#include <cmath>

namespace belfry::api {
namespace {

TrendReader::Key key_of(const model::Labels& labels, const std::vector<std::string_view>& by) {
    TrendReader::Key out;
    out.reserve(by.size());
    for (const std::string_view name : by)
        out.emplace_back(labels.get(name));
    return out;
}

std::string label_list(const std::vector<std::string_view>& by) {
    std::string out;
    for (const std::string_view name : by)
        out.append(out.empty() ? "" : ",").append(name);
    return out;
}

/// A text as PromQL quotes it.
std::string quoted(std::string_view text) {
    std::string out = "\"";
    for (const char c : text) {
        if (c == '"' || c == '\\') out.push_back('\\');
        if (c == '\n')
            out += "\\n";
        else
            out.push_back(c);
    }
    return out + "\"";
}

std::string increase_query(std::string_view metric,
                           std::string_view matchers,
                           const std::vector<std::string_view>& by,
                           model::TimeRange range) {
    // Anchored: the difference of the counts at both ends, neither more nor less.
    return fmt::format("sum by ({}) (increase({}{{{}}}[{}ms] anchored))", label_list(by), metric, matchers,
                       range.to_ms - range.from_ms);
}

/// A lower bound for the mean duration of the calls in the +Inf bucket; at least one call is in it.
double overflow_mean_s(const CallCount& count) {
    double left_s = count.total_s;
    double before = 0;
    for (const auto& [bound, calls] : count.up_to) {
        if (std::isinf(bound)) return left_s / (calls - before);
        left_s -= bound * (calls - before);
        before = calls;
    }
    return 0;
}

void add_buckets(const model::Histogram& histogram, std::map<double, double>& to) {
    if (histogram.zero_count > 0) to[0] += histogram.zero_count;
    size_t bucket = 0;
    int64_t index = 0;
    for (const model::Histogram::Span& span : histogram.positive_spans) {
        index += span.offset;
        for (uint32_t i = 0; i < span.length; ++i, ++index, ++bucket) {
            const double middle = std::exp2(std::ldexp(static_cast<double>(index) - 0.5, -histogram.schema));
            if (histogram.positive_buckets[bucket] > 0) to[middle] += histogram.positive_buckets[bucket];
        }
    }
}

double total_of(const std::map<double, double>& buckets) {
    double out = 0;
    for (const auto& [middle, calls] : buckets)
        out += calls;
    return out;
}

/// By nearest rank. There are calls.
double fine_quantile(const std::map<double, double>& buckets, double q) {
    double left = q * total_of(buckets);
    for (const auto& [middle, calls] : buckets)
        if ((left -= calls) <= 1e-6) return middle;
    return buckets.rbegin()->first;
}

}  // namespace

CallCount& CallCount::operator+=(const CallCount& other) {
    calls += other.calls;
    failed += other.failed;
    shortest_s = std::fmin(shortest_s, other.shortest_s);
    longest_s = std::fmax(longest_s, other.longest_s);
    total_s += other.total_s;
    for (const auto& [bound, count] : other.up_to)
        up_to[bound] += count;
    for (const auto& [middle, count] : other.fine)
        fine[middle] += count;
    return *this;
}

bool CallCount::has_fine_buckets() const {
    return !fine.empty() && (up_to.empty() || total_of(fine) >= 0.9 * up_to.rbegin()->second);
}

double CallCount::quantile(double q) const {
    if (has_fine_buckets()) return std::fmin(std::fmax(fine_quantile(fine, q), shortest_s), longest_s);
    if (up_to.empty() || up_to.rbegin()->second <= 0) return std::nan("");
    const double rank = q * up_to.rbegin()->second;
    double lower = 0;
    double before = 0;
    for (const auto& [bound, count] : up_to) {
        if (count >= rank && count > before) {
            const double from = std::fmin(std::fmax(lower, shortest_s), bound);
            const double to = std::fmax(std::fmin(bound, longest_s), from);
            const double share = (rank - before) / (count - before);
            if (!std::isinf(bound)) return from + (to - from) * share;
            if (std::isinf(to) || from <= 0) return std::max(from, overflow_mean_s(*this));
            return from * std::pow(to / from, share);  // geometric, because this bucket can span orders of magnitude
        }
        lower = bound;
        before = std::max(before, count);
    }
    return lower;
}

void CallCount::write(JsonWriter& json, model::TimeRange range) const {
    const double seconds = static_cast<double>(range.to_ms - range.from_ms) / 1e3;
    json.field("calls", std::round(calls)).field("per_s", calls / seconds);
    json.field("failed_ratio", calls > 0 ? failed / calls : std::nan(""));
    json.field("p50_ms", quantile(0.5) * 1e3);
    json.field("p95_ms", quantile(0.95) * 1e3).field("p99_ms", quantile(0.99) * 1e3);
    if (!has_fine_buckets() && !std::isnan(quantile(0.5))) json.field("coarse_percentiles", true);
}

Status TrendReader::evaluate(const std::string& text, const Use& use) const {
    const promql::QueryResult found = TRY(engine_.run_instant(text, range_.to_ms, {}, context_));
    for (const query::ResultSeries& series : found.series)
        use(series.labels, series.samples.values.at(0));
    return {};
}

Status TrendReader::sum(std::string_view metric,
                        std::string_view matchers,
                        const std::vector<std::string_view>& by,
                        const Use& use) const {
    return evaluate(increase_query(metric, matchers, by, range_), [&](const model::Labels& labels, double value) {
        if (value > 0) use(labels, value);
    });
}

Status TrendReader::durations(std::string_view metric,
                              std::string_view matchers,
                              const std::vector<std::string_view>& by,
                              Counts& out) const {
    std::vector<std::string_view> with_bound = by;
    with_bound.emplace_back("le");
    // Empty buckets are kept: their bounds are the lower bounds of the next ones.
    return evaluate(increase_query(metric, matchers, with_bound, range_),
                    [&](const model::Labels& labels, double value) {
                        const auto count = out.find(key_of(labels, by));
                        const auto bound = parse_double(labels.get("le"));
                        if (count != out.end() && bound) count->second.up_to[*bound] += value;
                    });
}

Status TrendReader::fine_durations(std::string_view metric,
                                   std::string_view matchers,
                                   const std::vector<std::string_view>& by,
                                   Counts& out) const {
    const std::string text = fmt::format("sum by ({}) (sum_over_time({}{{{}}}[{}ms]))", label_list(by), metric,
                                         matchers, range_.to_ms - range_.from_ms);
    const auto found = engine_.run_instant(text, range_.to_ms, {}, fine_context_);
    if (!found) return found.error().code == Code::exhausted ? Status() : Status(found.error());
    for (const query::ResultSeries& series : found->series) {
        const auto count = out.find(key_of(series.labels, by));
        if (count == out.end() || series.samples.histograms.empty() || !series.samples.histograms[0]) continue;
        add_buckets(*series.samples.histograms[0], count->second.fine);
    }
    return {};
}

Status TrendReader::extremes(std::string_view matchers, const std::vector<std::string_view>& by, Counts& out) const {
    const auto read = [&](std::string_view extreme, double CallCount::*member) {
        const std::string text =
            fmt::format("{0} by ({1}) ({0}_over_time(traces_spanmetrics_latency_{0}{{{2}}}[{3}ms]))", extreme,
                        label_list(by), matchers, range_.to_ms - range_.from_ms);
        return evaluate(text, [&](const model::Labels& labels, double value) {
            if (const auto count = out.find(key_of(labels, by)); count != out.end()) count->second.*member = value;
        });
    };
    TRY(read("min", &CallCount::shortest_s));
    return read("max", &CallCount::longest_s);
}

Result<TrendReader::Counts> TrendReader::spans(const std::vector<std::string_view>& by,
                                               std::string_view service) const {
    Counts out;
    const std::string matchers = service.empty() ? "" : "service=" + quoted(service);
    std::vector<std::string_view> with_status = by;
    with_status.emplace_back("status_code");
    TRY(sum("traces_spanmetrics_calls_total", matchers, with_status, [&](const model::Labels& labels, double value) {
        CallCount& count = out[key_of(labels, by)];
        count.calls += value;
        if (labels.get("status_code") == "STATUS_CODE_ERROR") count.failed += value;
    }));
    TRY(durations("traces_spanmetrics_latency_bucket", matchers, by, out));
    TRY(fine_durations("traces_spanmetrics_latency_distribution", matchers, by, out));
    TRY(extremes(matchers, by, out));
    return out;
}

Result<TrendReader::Counts> TrendReader::calls() const {
    static const std::vector<std::string_view> by = {"service", "span_kind"};
    Counts out = TRY(spans(by, ""));
    const auto correct = [&](std::string_view metric, double CallCount::*member, double sign) {
        return sum(metric, "", by, [&](const model::Labels& labels, double value) {
            if (const auto count = out.find(key_of(labels, by)); count != out.end())
                count->second.*member += sign * value;
        });
    };
    TRY(correct("traces_spanmetrics_wrapper_calls_total", &CallCount::calls, -1));
    TRY(correct("traces_spanmetrics_wrapper_errors_total", &CallCount::failed, -1));
    TRY(correct("traces_spanmetrics_late_errors_total", &CallCount::failed, 1));
    for (auto& [key, count] : out) {  // a correction can be in the range while its span is before it
        count.calls = std::max(count.calls, 0.0);
        count.failed = std::clamp(count.failed, 0.0, count.calls);
    }
    return out;
}

Result<TrendReader::Counts> TrendReader::edges() const {
    static const std::vector<std::string_view> by = {"client", "server", "connection_type", "virtual_node"};
    Counts out;
    TRY(sum("traces_service_graph_request_total", "", by,
            [&](const model::Labels& labels, double value) { out[key_of(labels, by)].calls += value; }));
    TRY(sum("traces_service_graph_request_failed_total", "", by,
            [&](const model::Labels& labels, double value) { out[key_of(labels, by)].failed += value; }));
    TRY(durations("traces_service_graph_request_server_seconds_bucket", "", by, out));
    TRY(fine_durations("traces_service_graph_request_server_seconds_distribution", "", by, out));
    TRY(sum("traces_service_graph_request_server_seconds_sum", "", by,
            [&](const model::Labels& labels, double value) { out[key_of(labels, by)].total_s += value; }));
    return out;
}

}  // namespace belfry::api
