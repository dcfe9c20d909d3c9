#pragma once

#include "base/clock.h"
#include "model/alarm.h"

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::alarm {

struct LiveSample {
    model::Dimensions labels;  // without the metric's name
    double value = 0;
    model::Dimensions annotations = {};  // added to the alarm of this series

    friend bool operator==(const LiveSample&, const LiveSample&) = default;
};

/// All series of one metric at one time. Consecutive snapshots share the unchanged samples.
struct LiveSnapshot {
    uint64_t version = 0;
    int64_t published_ms = 0;  // monotonic
    std::vector<std::shared_ptr<const LiveSample>> samples;
};

/// Gauges that Belfry computes itself, such as health checks and uptime monitors. An alarm that compares one of them with a
/// threshold reads it here instead of from the metric store. It therefore works while samples are rejected, and it sees every
/// change, however short. Any thread.
class LiveMetrics {
  public:
    /// Publishers repeat their series more often than this, and alarms read them every second.
    static constexpr int64_t HISTORY_MS = 20'000;

    explicit LiveMetrics(const Clock& clock) : clock_(clock) {}

    /// Replaces all series of a metric in a tenant.
    void publish(std::string_view tenant, std::string_view metric, std::vector<LiveSample> samples);
    /// The snapshots after `version`, oldest first; only the current one if there is none or `version` is 0. Empty if the
    /// metric is not published in this tenant.
    [[nodiscard]] std::vector<LiveSnapshot> read(std::string_view tenant,
                                                 std::string_view metric,
                                                 uint64_t version) const;
    /// Grows when a series of the metric appears, disappears or changes its value. 0 if it is not published.
    [[nodiscard]] uint64_t version(std::string_view tenant, std::string_view metric) const;
    [[nodiscard]] std::vector<std::string> tenants(std::string_view metric) const;
    /// Forgets the metrics whose publisher has stopped, for example at the end of an earlier leadership.
    void drop_stale();

  private:
    using Key = std::pair<std::string, std::string>;  // tenant and metric

    const Clock& clock_;        // outlives this
    mutable std::mutex mutex_;  // guards what follows
    uint64_t version_ = 0;
    std::map<Key, std::deque<LiveSnapshot>> history_;
};

}  // namespace belfry::alarm
