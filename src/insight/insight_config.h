#pragma once

#include <cstdint>

namespace belfry::insight {

struct InsightConfig {
    int64_t timeout_ms = 10'000;  // of one analysis
    bool analyze_alarms = true;
    uint64_t cpu_percent = 10;  // of one core, for the analyses of alarms
    int64_t incident_window_ms = 600'000;
};

}  // namespace belfry::insight
