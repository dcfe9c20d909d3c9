#pragma once

#include "base/clock.h"
#include "queue/queue.h"

#include <cstdint>
#include <deque>
#include <mutex>

namespace belfry::datapath {

/// Exceptions are counted some seconds after their store has applied them, and a flush in between would release their records.
/// This keeps those records in the WAL, and replays them after a restart. The counter skips what it has stored. Any thread.
class ExceptionHold {
  public:
    static constexpr int64_t HOLD_MS = 30'000;  // about twice the time that counts take to be stored

    explicit ExceptionHold(const Clock& clock) : clock_(clock) {}

    /// Before the consumer starts. `flushed_offset` is the store's.
    void begin_replay(const queue::Queue& wal, queue::Topic topic, uint64_t flushed_offset);
    /// Each record, in order.
    void add(const queue::Record& record, bool has_exceptions);
    /// At shutdown, after the last counts are stored.
    void release();
    /// UINT64_MAX if nothing is held.
    [[nodiscard]] uint64_t needed_offset() const;

  private:
    struct Held {
        uint64_t offset = 0;
        int64_t until_ms = 0;  // monotonic
    };

    const Clock& clock_;        // outlives this
    mutable std::mutex mutex_;  // guards what follows
    mutable std::deque<Held> held_;
    uint64_t replay_offset_ = 0;  // the replay has ended when this reaches the next
    uint64_t replay_end_ = 0;
};

}  // namespace belfry::datapath
