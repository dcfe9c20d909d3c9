#pragma once

#include "alarm/anomaly/monitor_model.h"

#include <cstdint>
#include <string>
#include <vector>

namespace belfry::alarm {

/// A back-test of a monitor and its alarm, which fires while the level is strong.
struct MonitorPreview {
    struct Series {
        model::Labels labels;
        Choice choice;
        Learning learning = Learning::complete;
        std::vector<int64_t> times_ms;
        std::vector<double> values;
        std::vector<Verdict> verdicts;
        bool is_firing = false;  // at its last value
        std::vector<model::TimeRange> firing;
        int64_t firing_ms = 0;
    };
    int64_t step_ms = 0;
    // Of all series:
    size_t series_count = 0;
    size_t alarms = 0;
    int64_t firing_ms = 0;
    std::vector<Series> series;  // those that fired longest
    std::string training_error;  // why a part of the training history was skipped
};

struct PreviewRequest {
    const Monitor& monitor;
    model::TimeRange range;  // includes its end
    size_t shown_series_max = 0;
    AnomalyConfig config = {};
};

/// The time limit of `sources` also applies to the whole back-test.
[[nodiscard]] Result<MonitorPreview> preview_monitor(const MonitorSources& sources, const PreviewRequest& request);
/// For PromQL, with the tenant and the limits of `context`.
[[nodiscard]] Result<MonitorPreview> preview_monitor(const promql::Engine& engine,
                                                     const Monitor& monitor,
                                                     model::TimeRange range,
                                                     size_t series_max,
                                                     query::Context& context);

}  // namespace belfry::alarm
