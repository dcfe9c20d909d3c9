#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <optional>

namespace belfry::shard {

/// Tells whether recent data is missing because writes were blocked. That outlasts the outage, because senders back off and a period
/// without samples is evaluated only after its delay. Times are monotonic.
class IngestionGap {
  public:
    /// Call it about once per second, from one thread at a time.
    void update(bool is_blocked, int64_t now_ms) {
        if (!is_blocked) return blocked_since_ms_.reset();
        blocked_since_ms_ = blocked_since_ms_.value_or(now_ms);
        const int64_t outage_ms = now_ms - *blocked_since_ms_;
        if (outage_ms >= OUTAGE_MS_MIN)
            until_ms_ = std::max(until_ms_.load(), now_ms + std::min(2 * outage_ms, RECOVERY_MS_MAX));
    }
    /// Any thread.
    [[nodiscard]] bool is_open(int64_t now_ms) const { return now_ms < until_ms_; }

    static constexpr int64_t OUTAGE_MS_MIN = 15'000;  // longer than a startup or a change of partition leaders
    static constexpr int64_t RECOVERY_MS_MAX = 180'000;

  private:
    std::optional<int64_t> blocked_since_ms_;
    std::atomic<int64_t> until_ms_{0};
};

}  // namespace belfry::shard
