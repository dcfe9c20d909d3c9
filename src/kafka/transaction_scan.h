#pragma once

// A partition as a sequence of transactions, as T-streams presents it. They are ordered by their first offset, which is
// also their ID. A batch that was written outside a transaction counts as one that was committed at once. One thread
// per object; the partition is passed to each call, because a failover replaces it.

#include "kafka/partition.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace belfry::kafka {

/// Reads a partition batch by batch. Copies share what was read ahead.
class BatchCursor {
  public:
    explicit BatchCursor(uint64_t offset) : offset_(offset) {}

    /// The batch at or after the position. Null at the end.
    [[nodiscard]] Result<queue::RecordPtr> peek(const Partition& partition);
    void skip(const queue::Record& batch) { offset_ = batch.next_offset(); }
    [[nodiscard]] uint64_t offset() const { return offset_; }
    /// Frees what was read ahead.
    void release() {
        ahead_ = nullptr;
        file_ = nullptr;
    }
    /// Whether compaction or retention has changed the partition at the position since `peek` read it.
    [[nodiscard]] bool is_outdated(const Partition& partition) const;

  private:
    uint64_t offset_;
    std::shared_ptr<const std::vector<queue::RecordPtr>> ahead_;
    std::shared_ptr<const CompactedFile> file_;  // before `ahead_` was read
};

/// The batches of one transaction.
class TransactionReader {
  public:
    enum class State : uint8_t { open, committed, aborted };
    /// `cursor` is at the first batch that is left.
    TransactionReader(BatchCursor cursor, const queue::Record& first, bool may_be_truncated = false);

    /// The next batch with records. Null when there are no more, and `state` then has the outcome.
    [[nodiscard]] Result<queue::RecordPtr> next(const Partition& partition);

    [[nodiscard]] uint64_t first() const { return first_; }
    /// After the last batch or marker that was read.
    [[nodiscard]] uint64_t end() const { return end_; }
    /// When its first batch was appended.
    [[nodiscard]] int64_t time_ms() const { return time_ms_; }
    [[nodiscard]] State state() const { return state_; }
    /// Retention or a deletion may have removed some of its batches.
    [[nodiscard]] bool may_be_truncated() const { return may_be_truncated_; }
    /// For a transaction below the last stable offset, without reading to its marker.
    [[nodiscard]] bool was_aborted(const Partition& partition) const;
    /// Remembers an abort, which the partition forgets when compaction or retention removes the transaction.
    void note_abort(const Partition& partition) { is_known_aborted_ = was_aborted(partition); }
    void release() { cursor_.release(); }

  private:
    /// After a gap, which may have held the commit marker.
    [[nodiscard]] bool begins_next_transaction(const Partition& partition, const queue::Record& batch) const;

    BatchCursor cursor_;
    BatchHeader header_;  // of the first batch
    uint64_t first_;
    uint64_t end_;
    int64_t time_ms_;
    State state_ = State::open;
    bool may_be_truncated_;
    bool is_known_aborted_ = false;
    bool has_gap_ = false;  // a corrupt batch was skipped
};

/// Finds the transactions that begin at or after an offset. Its memory grows only with the number of producers.
class TransactionScan {
  public:
    explicit TransactionScan(uint64_t from) : cursor_(from), from_(from), looked_back_to_(from) {}

    /// Moves to the next transaction and returns it, without passing it. Nothing if none begins below `to`, or if
    /// `budget_bytes`, which is reduced by what is skipped, runs out first.
    [[nodiscard]] Result<std::optional<TransactionReader>> find(const Partition& partition,
                                                                uint64_t to,
                                                                int64_t& budget_bytes);
    /// Passes the transaction that `find` has just returned.
    void pass();
    /// A new scan from here finds the same transactions as this one still will.
    [[nodiscard]] uint64_t offset() const { return cursor_.offset(); }
    void release() { cursor_.release(); }

  private:
    /// Does it belong to a transaction that began before it?
    [[nodiscard]] Result<bool> continues(const Partition& partition, const queue::Record& batch);
    /// After `continues`: might its transaction have begun below the partition's start offset?
    [[nodiscard]] bool may_follow_deleted(const Partition& partition, const queue::Record& batch) const;
    /// Extends `open_epochs_` by the producers of some batches before `looked_back_to_`.
    [[nodiscard]] Status look_back(const Partition& partition);

    static constexpr int32_t NOT_OPEN = INT32_MIN;

    BatchCursor cursor_;
    queue::RecordPtr found_;
    uint64_t from_;
    uint64_t looked_back_to_;
    int64_t looked_back_to_ms_ = INT64_MAX;  // the append time there
    /// By producer, as of its latest batch in [looked_back_to_, offset()): the epoch of its open transaction.
    std::map<int64_t, int32_t> open_epochs_;
};

}  // namespace belfry::kafka
