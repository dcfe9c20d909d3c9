#pragma once

#include "base/clock.h"

#include <cstdint>

namespace belfry::datapath {

/// When a scrubber runs, and how fast it reads. One thread.
class ScrubSchedule {
  public:
    ScrubSchedule(Clock& clock, int64_t interval_ms) : clock_(clock), interval_ms_(interval_ms) {}

    /// How often to call `begin_if_due`, which is also the delay of the first pass.
    [[nodiscard]] static int64_t poll_ms(int64_t interval_ms);
    [[nodiscard]] bool begin_if_due();
    /// Sleeps to keep to the rate limit, but only briefly, so that shutdown does not wait. A large read is paid for during the
    /// following calls.
    void throttle(uint64_t bytes);

  private:
    Clock& clock_;  // outlives this
    const int64_t interval_ms_;
    int64_t next_ms_ = 0;  // monotonic
    uint64_t owed_bytes_ = 0;
};

}  // namespace belfry::datapath
