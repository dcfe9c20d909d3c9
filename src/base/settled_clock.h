#pragma once

#include "base/clock.h"

#include <mutex>
#include <string>
#include <string_view>

namespace belfry {

/// A clock that tells a machine whose time was set years ahead from one on which years have passed, for what cannot be
/// undone. `settled_ms` runs with the monotonic clock; it follows the wall clock back at once, forward over a gap of up
/// to `GAP_MS`, and over a larger one when that has lasted `PROOF_MS`. `behind` is true for as long at most after the
/// clock was set back by more than `GAP_MS`, and while a machine that was just switched on waits for its time servers.
/// Any thread.
class SettledClock final : public Clock {
  public:
    static constexpr int64_t GAP_MS = 3'600'000;
    static constexpr int64_t PROOF_MS = 86'400'000;
    static constexpr int64_t SERVERS_WAIT_MS = 1'800'000;

    /// `saved` is what `save` gave in an earlier run, "" in the first one: then the wall clock is believed.
    /// `synchronised` says whether time servers have set the clock; it is asked during the first `SERVERS_WAIT_MS`.
    SettledClock(const Clock& clock, std::string_view saved, std::function<bool()> synchronised = nullptr);

    [[nodiscard]] int64_t now_ns() const override { return clock_.now_ns(); }
    [[nodiscard]] int64_t monotonic_ns() const override { return clock_.monotonic_ns(); }
    [[nodiscard]] int64_t settled_ms() const override;
    [[nodiscard]] bool behind() const override;

    /// How far the wall clock is ahead of what is believed; 0 mostly.
    [[nodiscard]] int64_t ahead_ms() const;
    /// How far the wall clock was set back, until that is believed; otherwise 0.
    [[nodiscard]] int64_t set_back_ms() const;
    /// To be given to the next run: a restart proves nothing.
    [[nodiscard]] std::string save() const;

  private:
    void look() const;  // mutex_ is held

    const Clock& clock_;  // outlives this
    const std::function<bool()> synchronised_;
    const int64_t start_ms_;            // monotonic
    mutable std::mutex mutex_;          // guards what follows
    mutable int64_t looked_at_ms_ = 0;  // monotonic
    mutable int64_t settled_ms_ = 0;
    mutable int64_t ahead_for_ms_ = 0;   // how long the wall clock has been ahead, over all runs
    mutable int64_t highest_ms_ = 0;     // what was believed before the clock was set back, and runs on
    mutable int64_t behind_for_ms_ = 0;  // how long the wall clock has been behind that
};

/// Has the kernel been told by a time server what time it is (adjtimex(2))?
[[nodiscard]] bool kernel_clock_synchronised();

}  // namespace belfry
