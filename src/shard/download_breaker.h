#pragma once

#include "base/clock.h"
#include "base/result.h"

#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>

namespace belfry::shard {

/// A circuit breaker for the downloads of all shards of a node. After one has timed out, only one at a time is sent until the bucket
/// responds, so that a bucket that hangs cannot occupy all query threads. Any thread.
class DownloadBreaker {
  public:
    /// `clock` outlives this.
    explicit DownloadBreaker(const Clock& clock) : clock_(clock) {}

    /// Whether `run` would send a request. It briefly waits for a probe that has just begun.
    [[nodiscard]] bool admits();
    /// Nothing if the download is not admitted.
    [[nodiscard]] std::optional<Status> run(const std::function<Status()>& download);
    /// A download has timed out within the last minute, and none has had a response since.
    [[nodiscard]] bool is_open() const;

    /// For the downloads' clients: without progress, per attempt.
    static constexpr int64_t TIMEOUT_MS = 4'000;

  private:
    [[nodiscard]] bool admits(std::unique_lock<std::mutex>& lock);

    const Clock& clock_;
    mutable std::mutex mutex_;  // guards both times, which are monotonic
    std::condition_variable probe_ended_;
    std::optional<int64_t> timed_out_ms_;
    std::optional<int64_t> probe_began_ms_;
};

}  // namespace belfry::shard
