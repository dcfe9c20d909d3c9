#pragma once

#include "journal/log.h"

#include <functional>

namespace belfry::journal {

// Flags of blocks of partition 0 in a shared log, beside those of `LogEntry`.
inline constexpr uint32_t BARRIER_BLOCK = 1U << 18;  // a new leader's first
inline constexpr uint32_t MEMBERS_BLOCK = 1U << 19;  // the nodes from here on

/// A log that several nodes have. One of them leads: it takes appends, and the others get the same blocks. `partitions` tells
/// what is committed, and nobody calls `cut_from`.
/// Entries that name a term are refused (`unavailable`) in any other.
class SharedLog : public Log {
  public:
    /// Appends are taken here.
    [[nodiscard]] virtual bool leads() const = 0;
    /// Blocks of all partitions that others appended and that are committed now: in their order and each once, flags with the
    /// log's own. Not until all are taken does this node lead.
    [[nodiscard]] virtual Result<LogSlice> follow() = 0;
    /// `wake` is called, and must not wait, when `follow` or `leads` have news; null: no more.
    virtual void on_news(std::function<void()> wake) = 0;
    /// After a commit that failed: of the blocks that it was for, those below are committed all the same. Another leader had
    /// them when this one lost its place. `follow` gives them.
    [[nodiscard]] virtual uint64_t kept_below() const = 0;
    /// Every member has stored the blocks below this index, as far as this node knows. It falls when that is no longer known,
    /// as after a failover or a join. Any thread; it does not wait.
    [[nodiscard]] virtual uint64_t replicated_below() const = 0;
};

}  // namespace belfry::journal
