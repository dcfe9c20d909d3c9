#pragma once

#include "alarm/backtest/backtest.h"
#include "uptime/monitor.h"
#include "uptime/state_tracker.h"

#include <map>
#include <optional>
#include <string>

namespace belfry::uptime {

/// Applies a monitor's timeout, retries and majority rule to results that another monitor recorded. One thread.
class Replay {
  public:
    /// `monitor` outlives this.
    Replay(const Monitor& monitor, const Monitor& recorder);

    /// Results must arrive in time order.
    void add(MonitorResult result);
    [[nodiscard]] alarm::BacktestRun finish(int64_t to_ms) &&;

  private:
    struct Location {
        CheckResult latest;
        int64_t checked_ms = 0;
        std::optional<int64_t> failing_since_ms;
    };

    /// Records the current verdict for the time since the last result.
    void advance(int64_t to_ms);

    const Monitor& monitor_;
    const int64_t stale_ms_;
    std::map<std::string, Location> locations_;
    int64_t last_result_ms_ = 0;
    bool is_down_ = false;
    alarm::BacktestRun states_;
};

}  // namespace belfry::uptime
