#pragma once

#include "queue/queue.h"
#include "raft/leadership.h"
#include "shard/topic.h"

namespace belfry::shard {

/// The sender's side of a `LeaderFence`. It does nothing on a single node. Any thread.
class LeaderTerm {
  public:
    /// The references outlive this.
    struct Parts {
        const Clock& clock;
        const cluster::Leadership& leadership;
        queue::Queue& wal;
        ShardTopic& topic;
        uint64_t cluster = 0;
    };
    explicit LeaderTerm(Parts parts) : parts_(parts) {}

    /// Gives each piece a `LeaderMark`, and returns its term.
    [[nodiscard]] Result<uint64_t> mark(Pieces& pieces);
    /// Proves that no successor had written when this was called, so that no shard skips what Kafka had acknowledged by then.
    [[nodiscard]] Status confirm(uint64_t term) const;

  private:
    const Parts parts_;
    std::mutex mutex_;  // guards the members below
    uint64_t term_ = 0;
    std::vector<int64_t> end_offsets_;  // at the first write of `term_`
};

}  // namespace belfry::shard
