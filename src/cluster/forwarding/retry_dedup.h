#pragma once

#include "base/clock.h"
#include "base/hash.h"
#include "queue/queue.h"

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>

namespace belfry::cluster {

/// The last lines and spans of earlier leaders, by their bytes. Whoever got no answer when a leader was lost sends the same
/// again, and the next leader finds it here. Each record is found once: what comes a third time is another one. Any thread.
class RetryDedup {
  public:
    /// Both outlive this.
    RetryDedup(const queue::Queue& queue, Clock& clock) : queue_(queue), clock_(clock) {}

    /// The offset of an equal record from before the leadership of this term. Before that leadership writes its first one;
    /// the first call in a term reads the end of the log.
    [[nodiscard]] std::optional<uint64_t> take(const Hash128& key, uint64_t term);

    // Of each topic, backwards from its end until one of them is reached.
    static constexpr int64_t LOOK_BACK_MS = 60'000;
    static constexpr uint64_t LOOK_BACK_BYTES = 32 << 20;
    static constexpr int64_t KEEP_MS = 600'000;  // senders have given up by then

  private:
    void read_end(queue::Topic topic);

    const queue::Queue& queue_;
    Clock& clock_;
    std::mutex mutex_;                     // guards all below
    std::map<Hash128, uint64_t> offsets_;  // by payload
    uint64_t term_ = 0;
    int64_t until_ms_ = 0;  // monotonic
};

}  // namespace belfry::cluster
