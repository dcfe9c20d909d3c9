#pragma once

#include "forward/outgoing.h"
#include "forward/split_request.h"
#include "forward/uplink/clock_steps.h"

#include <list>

namespace belfry::forward {

/// The records that one destination has not received, as ranges of offsets. The last range is open-ended and holds the
/// current data. Each range yields its requests in order, and the same ones after a restart. One thread.
class Backlog {
  public:
    /// A message, or a part of one.
    struct Piece {
        RequestPart content;
        std::string tenant;
        std::string key;  // for deduplication
        uint64_t message = 0;
        uint64_t number = 1;         // see `UnsentRange::piece`
        size_t estimated_bytes = 0;  // on the wire; 0: unknown
    };
    struct Range {
        UnsentRange unsent;
        std::deque<Piece> pieces = {};   // the rest of the batch, if it is loaded
        int64_t postponed_until_ms = 0;  // monotonic; 0: not postponed
    };

    /// The references outlive this.
    Backlog(Protocol protocol,
            Outgoing& builder,
            const Spool& spool,
            const ClockSteps& steps,
            const std::vector<UnsentRange>& saved);

    [[nodiscard]] Range& current() { return ranges_.back(); }
    /// The earlier range to work on; null without one.
    [[nodiscard]] Range* deferred(int64_t monotonic_ms);
    /// The range whose request must be repeated before any other; null without one.
    [[nodiscard]] Range* in_doubt();
    /// Defers the current range's records below `offset`.
    void defer_below(uint64_t offset);
    /// Lets the records after the range's batch overtake it. False if there are too many ranges.
    [[nodiscard]] bool postpone(Range& range, int64_t until_ms);
    [[nodiscard]] bool has_postponed() const;

    /// Loads the next batch if necessary. `pieces` stays empty if that has nothing for this destination.
    [[nodiscard]] Status load(Range& range);
    /// Halves the first piece, unless it is a single item.
    [[nodiscard]] bool split(Range& range) const;
    /// The first piece is delivered or rejected.
    void pop(Range& range);
    /// Drops the records that exceed the spool's size. True if there were any; `prune` must follow.
    [[nodiscard]] Result<bool> drop_overflow();
    /// Removes what is done or gone from the spool. Invalidates references to ranges.
    void prune();
    /// After the clock corrections have changed.
    void unload();

    [[nodiscard]] std::vector<UnsentRange> save() const;
    [[nodiscard]] uint64_t first_offset() const { return ranges_.front().unsent.from; }
    [[nodiscard]] uint64_t record_count() const;
    /// Since the last call: items of `drop_overflow`, records that were gone from the spool, and bytes that were read from it.
    [[nodiscard]] uint64_t take_dropped_items() { return std::exchange(dropped_items_, 0); }
    [[nodiscard]] uint64_t take_lost_records() { return std::exchange(lost_records_, 0); }
    [[nodiscard]] uint64_t take_read_bytes() { return std::exchange(read_bytes_, 0); }

  private:
    [[nodiscard]] Status load_below(Range& range, uint64_t offset);
    [[nodiscard]] Result<std::vector<queue::RecordPtr>> read_batch(const UnsentRange& unsent) const;
    void skip_delivered(Range& range) const;

    const Protocol protocol_;
    Outgoing& builder_;
    const Spool& spool_;
    const ClockSteps& steps_;
    std::list<Range> ranges_;
    uint64_t dropped_items_ = 0;
    uint64_t lost_records_ = 0;
    uint64_t read_bytes_ = 0;
};

}  // namespace belfry::forward
