#pragma once

#include "base/clock.h"
#include "base/result.h"

#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>
#include <optional>

namespace belfry::shard {

/// A circuit breaker for the downloads of a node. After one has timed out, only one at a time is sent until the bucket responds, so
/// that a bucket that hangs cannot occupy all query threads. The shards with timeouts have a circuit of their own, so that their
/// retries do not keep it open for the others. Any thread.
class DownloadBreaker {
  public:
    /// `clock` outlives this.
    explicit DownloadBreaker(const Clock& clock) : clock_(clock) {}

    /// Whether `run` would send a request. It briefly waits for a probe that has just begun.
    [[nodiscard]] bool admits(uint32_t shard);
    /// Nothing if the download is not admitted.
    [[nodiscard]] std::optional<Status> run(uint32_t shard, const std::function<Status()>& download);
    /// One of the shard's downloads has timed out within the last minute, and none has had a response since.
    [[nodiscard]] bool has_timed_out(uint32_t shard) const;

    /// For the downloads' clients: without progress, per attempt.
    static constexpr int64_t TIMEOUT_MS = 4'000;

  private:
    struct Circuit {
        std::optional<int64_t> timed_out_ms;
        std::optional<int64_t> probe_began_ms;
    };
    [[nodiscard]] bool is_failing(uint32_t shard) const;
    [[nodiscard]] Circuit& circuit_of(uint32_t shard) { return is_failing(shard) ? failing_ : healthy_; }
    [[nodiscard]] bool admits(const Circuit& circuit, std::unique_lock<std::mutex>& lock);

    const Clock& clock_;
    mutable std::mutex mutex_;  // guards everything below; the times are monotonic
    std::condition_variable probe_ended_;
    Circuit healthy_;
    Circuit failing_;
    std::map<uint32_t, int64_t> timed_out_ms_;  // by shard
};

}  // namespace belfry::shard
