#pragma once

#include "base/clock.h"

#include <cstdint>
#include <functional>
#include <optional>

namespace belfry::forward {

/// The progress of a forwarder is the time of its oldest unsent record, or one of these.
inline constexpr int64_t PROGRESS_UNKNOWN = 0;
inline constexpr int64_t PROGRESS_IDLE = INT64_MAX;

/// Of all forwarders to one destination.
struct SlowestProgress {
    int64_t time_ms = PROGRESS_IDLE;
    bool is_complete = true;  // no forwarder's progress is unknown
};

/// Keeps one of several forwarders to a destination close to the slowest while they send their backlogs, because Prometheus rejects
/// samples that are an hour older than its newest. One thread.
class Pacer {
  public:
    /// `clock` outlives this.
    Pacer(const Clock& clock, int64_t lead_ms_max, std::function<SlowestProgress()> slowest)
        : clock_(clock), lead_ms_max_(lead_ms_max), slowest_(std::move(slowest)) {}

    /// Whether a record of this time may be sent now.
    [[nodiscard]] bool admits(int64_t time_ms);

    /// A forwarder that makes no progress delays the others for this long.
    static constexpr int64_t STALL_MS_MAX = 300'000;

  private:
    const Clock& clock_;
    const int64_t lead_ms_max_;
    const std::function<SlowestProgress()> slowest_;
    int64_t admitted_until_ms_ = 0;
    std::optional<int64_t> awaited_ms_;  // the progress that holds this forwarder back
    int64_t waiting_since_ms_ = 0;       // monotonic
};

}  // namespace belfry::forward
