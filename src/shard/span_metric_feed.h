#pragma once

#include "catalog/changes.h"
#include "shard/metric_source.h"
#include "shard/writer.h"

#include <set>

namespace belfry::shard {

/// On the leader, writes the merged span metrics that threshold alarms and transforms need to the cluster's WAL.
/// A sample waits until every shard has its part. Any thread.
class SpanMetricFeed {
  public:
    /// The references outlive this.
    struct Parts {
        const Clock& clock;
        query::BudgetLimits limits;
        int64_t alarm_delay_ms = 0;
        ThresholdMetrics& thresholds;
        const ShardedMetrics& source;
        datapath::Metrics& local_metrics;
        ShardWriter& writer;
        const catalog::Catalog& catalog;
        catalog::Changes& changes;
    };
    explicit SpanMetricFeed(Parts parts) : parts_(std::move(parts)) {}

    /// The counters that transforms read. Their stored samples keep the origin from one hour to the next.
    struct TransformCounters {
        std::map<std::string, std::set<std::string>> by_tenant;
        std::set<std::string> of_other_tenants;
    };
    /// Nothing is merged while this is null, because a counter that misses an interval loses its origin.
    void set_transforms(std::function<TransformCounters()> counters);

    /// One thread.
    void tick(bool is_leader);
    /// Whether a period that is evaluated now could lack merged samples.
    [[nodiscard]] bool is_behind(std::string_view tenant) const;
    /// Describes a failure or a lag of over a minute. Empty if there is neither.
    [[nodiscard]] std::string problem() const;

  private:
    struct Progress {
        int64_t written_ms = 0;  // 0 until it has been recovered
        int64_t due_ms = 0;      // monotonic
        bool is_failing = false;
        /// Until the first write, merging starts here, so that counters continue the stored samples or the last hour.
        std::optional<int64_t> origin_ms;
    };

    [[nodiscard]] ThresholdMetrics::MergedByTenant wanted_metrics(TransformCounters counters);
    void refresh_stored_tenants();
    [[nodiscard]] Status catch_up(const std::string& tenant,
                                  const ThresholdMetrics::Merged& wanted,
                                  Progress& progress) const;
    /// By at most two minutes.
    [[nodiscard]] Status advance(const std::string& tenant,
                                 const ThresholdMetrics::Merged& wanted,
                                 Progress& progress) const;

    const Parts parts_;
    std::vector<std::string> stored_tenants_;  // of `tick`; without the default one
    int64_t next_listing_ms_ = 0;              // likewise; monotonic

    mutable std::mutex mutex_;  // guards both below
    std::function<TransformCounters()> transforms_;
    std::map<std::string, Progress, std::less<>> progress_;  // by tenant
};

}  // namespace belfry::shard
