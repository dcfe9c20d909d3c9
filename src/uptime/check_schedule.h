#pragma once

#include "uptime/check_result.h"
#include "uptime/monitor.h"

#include <cstdint>
#include <optional>

namespace belfry::uptime {

/// When one location checks a monitor, and when its failures make it down. A hash of the monitor's ID gives it a fixed offset in
/// its interval, so checks are spread evenly. Times are monotonic.
class CheckSchedule {
  public:
    /// The first check is due sooner the fewer monitors start together, and always within a minute.
    CheckSchedule(const Monitor& monitor, int64_t now_ms, size_t starting_count);

    [[nodiscard]] int64_t due_ms() const { return due_ms_; }
    /// Sets `result.up`, and schedules the next check or retry.
    void complete(const Monitor& monitor, CheckResult& result, int64_t now_ms);

  private:
    int64_t offset_;
    int64_t due_ms_;
    int64_t failures_ = 0;  // consecutive
    std::optional<bool> up_;
};

}  // namespace belfry::uptime
