#pragma once

#include "events/event.h"
#include "query/metric_source.h"

#include <cstdint>
#include <functional>
#include <string>
#include <unordered_map>
#include <vector>

namespace belfry::events {

/// Detects reboots, restarts, OOM kills and configuration reloads in the metrics of common exporters. One thread.
class MetricChanges {
  public:
    using Resolve =
        std::function<std::vector<model::EntityRef>(const std::string& tenant, const model::EntityIdentity&)>;

    /// `source` outlives this.
    MetricChanges(const query::MetricSource& source, Resolve resolve) : source_(source), resolve_(std::move(resolve)) {}

    /// Compares the tenant's samples in the range with the previous one of each series.
    [[nodiscard]] Status check(query::Context& context, model::TimeRange range, std::vector<Event>& out);
    /// Forgets the series whose last sample is older.
    void expire(int64_t oldest_ms);

    struct Rule;

  private:
    [[nodiscard]] Status check_rule(query::Context& context,
                                    const Rule& rule,
                                    model::TimeRange range,
                                    std::vector<Event>& out);
    [[nodiscard]] Result<Event> event_of(query::Context& context,
                                         const Rule& rule,
                                         model::LabelsView labels,
                                         int64_t time_ms) const;
    /// The newest sample in the range of a metric with these labels; its time is 0 if there is none.
    [[nodiscard]] Result<model::Sample> newest(query::Context& context,
                                               const model::Labels& labels,
                                               model::TimeRange range) const;

    const query::MetricSource& source_;
    const Resolve resolve_;
    std::unordered_map<uint64_t, model::Sample> previous_;  // by tenant and series
};

}  // namespace belfry::events
