#pragma once

#include "base/clock.h"
#include "base/file.h"

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>

namespace belfry::shard {

/// Tells whether recent data is missing because writes were blocked. That outlasts the outage, because senders back off and a period
/// without samples is evaluated only after its delay.
class IngestionGap {
  public:
    /// Continues the gap that an earlier process has saved at `path`. The references outlive this.
    IngestionGap(FileSystem& files, const Clock& clock, std::string path);

    /// Call it about once per second, from one thread at a time.
    void update(bool is_blocked);
    /// Also true if it has ended less than `margin_ms` ago. Any thread.
    [[nodiscard]] bool is_open(int64_t margin_ms = 0) const { return clock_.monotonic_ms() - margin_ms < until_ms_; }

    static constexpr int64_t OUTAGE_MS_MIN = 15'000;  // longer than a startup or a change of partition leaders
    static constexpr int64_t RECOVERY_MS_MAX = 180'000;

  private:
    FileSystem& files_;
    const Clock& clock_;
    const std::string path_;
    // The times are monotonic.
    std::optional<int64_t> blocked_since_ms_;
    int64_t saved_until_ms_ = INT64_MIN;
    std::atomic<int64_t> until_ms_{INT64_MIN};
};

}  // namespace belfry::shard
