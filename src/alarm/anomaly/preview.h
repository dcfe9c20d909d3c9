#pragma once

#include "alarm/anomaly/monitor_model.h"

#include <cstdint>
#include <string>
#include <vector>

namespace belfry::alarm {

/// A back-test of a monitor and its alarm, which fires while the level is strong.
struct MonitorPreview {
    struct Series {
        MonitoredSeries last;
        std::vector<EvaluatedValue> values;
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

}  // namespace belfry::alarm
