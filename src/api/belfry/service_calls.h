#pragma once

#include "base/json.h"
#include "http/message.h"
#include "model/sample.h"
#include "query/context.h"
#include "query/promql/engine.h"

#include <cmath>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::api {

/// Calls of something in a range of time, with how long they took in the buckets of a histogram.
struct CallCount {
    double calls = 0;
    double failed = 0;
    double unknown = 0;              // calls whose outcome capture has missed
    std::map<double, double> up_to;  // bound in seconds -> calls that took no longer; empty buckets included
    double shortest_s = NAN;         // of spans; NaN when unknown
    double longest_s = NAN;
    double total_s = 0;  // of edges, which have no extremes
    /// The same calls in buckets 1% or 2% wide: the middle of a bucket in seconds -> its calls. Older releases wrote none.
    std::map<double, double> fine;

    CallCount& operator+=(const CallCount& other);
    /// False when the fine buckets lack more than a tenth of the calls.
    [[nodiscard]] bool has_fine_buckets() const;
    /// In seconds; NaN without calls. From the fine buckets, or else interpolated within a bucket of `up_to` like PromQL's
    /// histogram_quantile. Always between the shortest and the longest call.
    [[nodiscard]] double quantile(double q) const;
    /// Members calls, per_s, failed_ratio, p50_ms, p95_ms, p99_ms and coarse_percentiles of an open object; null where there is nothing to say.
    void write(JsonWriter& json, model::TimeRange range) const;
};

/// What trends have counted (docs/reference/services.md), read for one request.
class TrendReader {
  public:
    /// `fine_context` is for the fine buckets. When they exceed its budget, percentiles come from the coarse buckets.
    TrendReader(const promql::Engine& engine,
                model::TimeRange range,
                query::Context& context,
                query::Context& fine_context,
                int64_t now_ms = 0)
        : engine_(engine), range_(range), now_ms_(now_ms), context_(context), fine_context_(fine_context) {}

    /// The values of labels, in the order in which they were asked for.
    using Key = std::vector<std::string>;
    using Counts = std::map<Key, CallCount>;
    /// Spans by these labels and status_code. `service`: only of this one; "" of all.
    [[nodiscard]] Result<Counts> spans(const std::vector<std::string_view>& by, std::string_view service) const;
    /// Calls by service, span_kind, namespace and environment: the spans without wrappers, and with the errors that were
    /// reported separately.
    [[nodiscard]] Result<Counts> calls(std::string_view matchers = "") const;
    /// Calls between services by client, server, connection_type, virtual_node, and the namespace and environment of each end.
    [[nodiscard]] Result<Counts> edges() const;
    /// Captured calls to services that send spans, with the keys of `edges`.
    [[nodiscard]] Result<Counts> untraced_calls() const;
    /// Pairs with captured traffic but no requests, with the keys of `edges` and no calls.
    [[nodiscard]] Result<Counts> unparsed_edges() const;
    /// The service metrics by service, namespace and environment. Durations are those of the range's whole minutes.
    [[nodiscard]] Result<Counts> requests() const;
    /// The request counters of these services, from the start of the range until now.
    [[nodiscard]] Result<std::vector<model::Labels>> request_series(const std::set<std::string>& services) const;
    [[nodiscard]] Result<std::set<std::string>> services_with_spans() const;
    /// Services with span metrics from a server or capture agent that did not write service metrics yet.
    [[nodiscard]] Result<std::set<std::string>> services_before_upgrade() const;

  private:
    [[nodiscard]] Result<Counts> matching_spans(const std::vector<std::string_view>& by,
                                                std::string_view matchers) const;
    /// The counters `prefix_total` and `prefix_failed_total` of edges.
    [[nodiscard]] Result<Counts> edge_counts(const std::string& prefix) const;
    [[nodiscard]] Result<std::set<std::string>> span_label_values(std::string_view label,
                                                                  model::Matchers matchers,
                                                                  int64_t to_ms) const;
    [[nodiscard]] Result<std::set<std::string>> services_with_older_late_spans(int64_t upgraded_ms) const;
    [[nodiscard]] Status add_histograms(const std::string& text,
                                        const std::vector<std::string_view>& by,
                                        Counts& out) const;
    using Use = std::function<void(const model::Labels& labels, double value)>;
    [[nodiscard]] Status evaluate(const std::string& text, const Use& use) const;
    /// Only series that increased.
    [[nodiscard]] Status sum(std::string_view metric,
                             std::string_view matchers,
                             const std::vector<std::string_view>& by,
                             const Use& use) const;
    [[nodiscard]] Status durations(std::string_view metric,
                                   std::string_view matchers,
                                   const std::vector<std::string_view>& by,
                                   Counts& out) const;
    [[nodiscard]] Status fine_durations(std::string_view metric,
                                        std::string_view matchers,
                                        const std::vector<std::string_view>& by,
                                        Counts& out) const;
    [[nodiscard]] Status extremes(std::string_view matchers,
                                  const std::vector<std::string_view>& by,
                                  Counts& out) const;

    const promql::Engine& engine_;  // these outlive this
    const model::TimeRange range_;
    const int64_t now_ms_;
    query::Context& context_;
    query::Context& fine_context_;
};

}  // namespace belfry::api
