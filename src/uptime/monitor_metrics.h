#pragma once

#include "alarm/rules/live_metrics.h"
#include "fleet/gauges.h"
#include "uptime/state_tracker.h"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace belfry::uptime {

inline constexpr std::string_view UP_METRIC = "belfry_monitor_up";
inline constexpr std::string_view UNKNOWN_METRIC = "belfry_monitor_unknown";

/// The series that the built-in alarms evaluate, with the annotations for their notifications.
struct LiveSeries {
    std::vector<alarm::LiveSample> up;
    std::vector<alarm::LiveSample> unknown;
};
[[nodiscard]] LiveSeries live_series(const StateSnapshot& snapshot);

struct ResultCount {
    uint64_t successes = 0;
    uint64_t failures = 0;
};
/// By monitor ID, since the previous sample. Unlike the increase of a counter, their sum over a range is exact.
using ResultCounts = std::map<std::string, ResultCount>;

void add_monitor_gauges(fleet::Gauges& out, const MonitorStatus& status, const ResultCounts& counts);

}  // namespace belfry::uptime
