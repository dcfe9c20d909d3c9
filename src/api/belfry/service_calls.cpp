#include "api/belfry/service_calls.h"

#include "api/belfry/service_queries.h"
#include "base/number.h"
#include "model/service_metrics.h"

#include <algorithm>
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

constexpr std::string_view SPAN_CALLS_METRIC = "traces_spanmetrics_calls_total";

const std::vector<std::string_view>& edge_labels() {
    static const std::vector<std::string_view> labels = {"client",
                                                         "server",
                                                         "connection_type",
                                                         "virtual_node",
                                                         "client_service_namespace",
                                                         "client_environment",
                                                         "server_service_namespace",
                                                         "server_environment"};
    return labels;
}

model::Matcher label_equals(std::string_view name, std::string_view value) {
    return model::Matcher::make(model::Matcher::Op::equal, std::string(name), std::string(value)).value();
}

bool needs_coarse_buckets(const TrendReader::Counts& counts) {
    return std::any_of(counts.begin(), counts.end(),
                       [](const auto& entry) { return !entry.second.has_fine_buckets(); });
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
            if (histogram.positive_buckets[bucket] > 0)
                to.try_emplace(to.end(), middle)->second += histogram.positive_buckets[bucket];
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
    unknown += other.unknown;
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
    return !fine.empty() && total_of(fine) >= 0.9 * (up_to.empty() ? calls : up_to.rbegin()->second);
}

double CallCount::quantile(double q) const {
    if (!fine.empty() && (up_to.empty() || has_fine_buckets()))
        return std::fmin(std::fmax(fine_quantile(fine, q), shortest_s), longest_s);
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
    json.field("failed_ratio", calls > 0 && calls >= 2 * unknown ? failed / (calls - unknown) : std::nan(""));
    if (unknown > 0) json.field("unknown_ratio", unknown / calls);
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
    return add_histograms(text, by, out);
}

Status TrendReader::add_histograms(const std::string& text,
                                   const std::vector<std::string_view>& by,
                                   Counts& out) const {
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
    return matching_spans(by, service.empty() ? "" : matcher_for("service", service));
}

Result<TrendReader::Counts> TrendReader::matching_spans(const std::vector<std::string_view>& by,
                                                        std::string_view matchers) const {
    Counts out;
    std::vector<std::string_view> with_status = by;
    with_status.emplace_back("status_code");
    TRY(sum(SPAN_CALLS_METRIC, matchers, with_status, [&](const model::Labels& labels, double value) {
        CallCount& count = out[key_of(labels, by)];
        count.calls += value;
        if (labels.get("status_code") == "STATUS_CODE_ERROR") count.failed += value;
        if (labels.get("status_code") == "STATUS_CODE_UNKNOWN") count.unknown += value;
    }));
    if (out.empty()) return out;
    TRY(fine_durations("traces_spanmetrics_latency_distribution", matchers, by, out));
    if (needs_coarse_buckets(out)) TRY(durations("traces_spanmetrics_latency_bucket", matchers, by, out));
    TRY(extremes(matchers, by, out));
    return out;
}

Result<TrendReader::Counts> TrendReader::calls(std::string_view matchers) const {
    static const std::vector<std::string_view> by = {"service", "span_kind", "service_namespace", "environment"};
    Counts out = TRY(matching_spans(by, matchers));
    const auto correct = [&](std::string_view metric, double CallCount::*member, double sign) {
        return sum(metric, matchers, by, [&](const model::Labels& labels, double value) {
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

Result<TrendReader::Counts> TrendReader::requests() const {
    static const std::vector<std::string_view> by = {"service", "service_namespace", "environment"};
    Counts out;
    TRY(sum(model::SERVICE_REQUESTS_METRIC, "", {by[0], by[1], by[2], "outcome"},
            [&](const model::Labels& labels, double value) {
                CallCount& count = out[key_of(labels, by)];
                count.calls += value;
                if (labels.get("outcome") == "error") count.failed += value;
                if (labels.get("outcome") == "unknown") count.unknown += value;
            }));
    if (const std::string text = latency_rollup_query("", range_); !text.empty()) TRY(add_histograms(text, by, out));
    return out;
}

Result<std::vector<model::Labels>> TrendReader::request_series(const std::set<std::string>& services) const {
    if (services.empty()) return std::vector<model::Labels>();
    model::Matchers matchers = {label_equals(model::METRIC_NAME, model::SERVICE_REQUESTS_METRIC),
                                label_equals("outcome", "success")};
    if (services.size() == 1) matchers.push_back(label_equals("service", *services.begin()));
    const query::LabelQuery wanted{{range_.from_ms, std::max(range_.to_ms, now_ms_) + 1}, {matchers}};
    std::vector<model::Labels> out = TRY(engine_.source().series(context_, wanted));
    std::erase_if(out,
                  [&](const model::Labels& labels) { return !services.contains(std::string(labels.get("service"))); });
    return out;
}

Result<std::set<std::string>> TrendReader::span_label_values(std::string_view label,
                                                             model::Matchers matchers,
                                                             int64_t to_ms) const {
    matchers.push_back(label_equals(model::METRIC_NAME, SPAN_CALLS_METRIC));
    const query::LabelQuery wanted{{range_.from_ms, to_ms}, {matchers}};
    const std::vector<std::string> values = TRY(engine_.source().label_values(context_, label, wanted));
    return std::set<std::string>(values.begin(), values.end());
}

Result<std::set<std::string>> TrendReader::services_with_spans() const {
    return span_label_values("service", {}, range_.to_ms + 1);
}

/// This release's late spans can be dated before the upgrade too, but they have service metrics.
Result<std::set<std::string>> TrendReader::services_with_older_late_spans(int64_t upgraded_ms) const {
    constexpr int64_t REQUEST_MS_MAX = 300'000;  // a request ends after the calls that it makes
    const model::Matchers late = {label_equals("late", "true")};
    std::set<std::string> out = TRY(span_label_values("service", late, upgraded_ms));
    if (out.empty()) return out;
    int64_t to_ms = upgraded_ms;
    TRY(evaluate(fmt::format(R"(min(ts_of_first_over_time({}{{outcome="error",late="true"}}[{}ms])))",
                             model::SERVICE_REQUESTS_METRIC, range_.to_ms - range_.from_ms),
                 [&](const model::Labels&, double seconds) {
                     to_ms = std::min<int64_t>(to_ms, std::llround(seconds * 1e3) - REQUEST_MS_MAX);
                 }));
    if (to_ms <= range_.from_ms) return std::set<std::string>();
    return span_label_values("service", late, to_ms);
}

Result<std::set<std::string>> TrendReader::services_before_upgrade() const {
    const int64_t length_ms = range_.to_ms - range_.from_ms;
    std::set<std::string> writers = TRY(span_label_values("capture_node", {}, range_.to_ms + 1));
    writers.emplace();  // the server
    TRY(evaluate(fmt::format(R"(count by (capture_node) ({}{{outcome="error",late=""}} offset {}ms))",
                             model::SERVICE_REQUESTS_METRIC, length_ms),
                 [&](const model::Labels& labels, double) { writers.erase(std::string(labels.get("capture_node"))); }));
    std::map<std::string, int64_t> upgraded_ms;
    for (const std::string& matcher : matchers_for("capture_node", writers)) {
        const std::string text =
            fmt::format(R"(min by (capture_node) (ts_of_first_over_time({}{{outcome="error",late="",{}}}[{}ms])))",
                        model::SERVICE_REQUESTS_METRIC, matcher, length_ms);
        TRY(evaluate(text, [&](const model::Labels& labels, double seconds) {
            upgraded_ms[std::string(labels.get("capture_node"))] = std::llround(seconds * 1e3);
        }));
    }
    std::set<std::string> out;
    for (const std::string& writer : writers) {
        const int64_t to_ms = upgraded_ms.try_emplace(writer, range_.to_ms + 1).first->second;
        out.merge(
            TRY(span_label_values("service", {label_equals("capture_node", writer), label_equals("late", "")}, to_ms)));
    }
    out.merge(TRY(services_with_older_late_spans(upgraded_ms.contains("") ? upgraded_ms.at("") : range_.from_ms)));
    if (!out.empty()) out.emplace();  // the services past the cardinality limit
    return out;
}

Result<TrendReader::Counts> TrendReader::edge_counts(const std::string& prefix) const {
    const std::vector<std::string_view>& by = edge_labels();
    Counts out;
    TRY(sum(prefix + "_total", "", by,
            [&](const model::Labels& labels, double value) { out[key_of(labels, by)].calls += value; }));
    TRY(sum(prefix + "_failed_total", "", by,
            [&](const model::Labels& labels, double value) { out[key_of(labels, by)].failed += value; }));
    return out;
}

Result<TrendReader::Counts> TrendReader::untraced_calls() const {
    Counts out = TRY(edge_counts("belfry_service_untraced_calls"));
    if (!out.empty()) TRY(fine_durations("belfry_service_untraced_calls_distribution", "", edge_labels(), out));
    return out;
}

Result<TrendReader::Counts> TrendReader::unparsed_edges() const {
    Counts out;
    TRY(sum("belfry_service_unparsed_bytes_total", "", edge_labels(),
            [&](const model::Labels& labels, double) { out.try_emplace(key_of(labels, edge_labels())); }));
    return out;
}

Result<TrendReader::Counts> TrendReader::edges() const {
    const std::vector<std::string_view>& by = edge_labels();
    Counts out = TRY(edge_counts("traces_service_graph_request"));
    TRY(fine_durations("traces_service_graph_request_server_seconds_distribution", "", by, out));
    if (!needs_coarse_buckets(out)) return out;
    TRY(durations("traces_service_graph_request_server_seconds_bucket", "", by, out));
    TRY(sum("traces_service_graph_request_server_seconds_sum", "", by,
            [&](const model::Labels& labels, double value) { out[key_of(labels, by)].total_s += value; }));
    return out;
}

}  // namespace belfry::api
