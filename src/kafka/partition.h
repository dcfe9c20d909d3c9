#pragma once

#include "kafka/compacted_place.h"
#include "kafka/recent_records.h"
#include "kafka/record_batch.h"
#include "kafka/state.h"
#include "kafka/topic_settings.h"
#include "queue/queue.h"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::kafka {

/// A batch on its way into the log, or why it is none.
struct Sent {
    Fault fault = Fault::none;
    std::string reason;
    queue::Ticket ticket;  // empty: it is there already, at `offset`
    uint64_t offset = 0;
    uint64_t base = 0;       // of the partition's slot; the ticket's offset includes it
    int64_t append_ms = -1;  // the timestamp of its records, if the broker has set it (LogAppendTime)

    /// Until it is durable.
    void wait();
};

/// The sequence number with which a producer may start in a partition that does not know it. Its state may have expired, but
/// in transaction version 2 each transaction starts at 0, and another number means that an earlier batch was rejected.
enum class FirstSequence { any, zero };

/// The partition of the queue that holds a partition's records.
struct LogSlot {
    uint32_t topic = 0;
    uint32_t partition = 0;
    journal::PartitionId id = 0;
    uint64_t base = 0;  // the queue's offset of offset 0; records below it belong to deleted topics
};

/// Batches, and the aborted transactions among them as of the same moment.
struct ReadBatches {
    std::vector<queue::RecordPtr> batches;
    std::vector<AbortedRange> aborted;  // sorted by producer, then by offset

    [[nodiscard]] bool is_aborted(const queue::Record& batch) const;
};

/// The records of one partition of a topic, and who numbers his batches in it. Any thread.
class Partition {
  public:
    /// `written_bytes` counts what is not in a saved state yet, of all partitions; it outlives this.
    Partition(queue::Queue& queue,
              const LogSlot& slot,
              PartitionState state,
              std::atomic<uint64_t>& written_bytes,
              std::shared_ptr<CompactedPlace> compacted);
    /// Makes a batch of a record of the queue; "": there is nothing to see in it.
    using Show = std::function<std::string(const queue::Record&)>;
    /// Of a topic that is written by others, in a form of their own. Nothing can be appended.
    Partition(queue::Queue& queue, uint32_t queue_topic, Show show);

    /// Takes in what was written after the state was saved, or since the last call, up to `end`. `copies` stand in for
    /// markers that cannot be read.
    [[nodiscard]] Status catch_up(uint64_t end, const MarkerCopies& copies = {});

    /// In a cluster: batches are taken from now on, in this epoch of the queue only (0: in any).
    void lead(uint64_t epoch);
    /// None are taken any more, and what `catch_up` has not seen is not read.
    void follow();
    /// Its topic was deleted. It frees its records and no longer touches its slot, which another topic may reuse.
    void retire();

    /// One batch that was checked. A batch that comes twice is stored once.
    [[nodiscard]] Sent append(std::string_view batch,
                              const BatchHeader& header,
                              int64_t now_ms,
                              FirstSequence first = FirstSequence::any);

    [[nodiscard]] uint64_t begin() const;
    [[nodiscard]] uint64_t end() const { return own_offset(queue_.end_offset(queue_topic_, number_)); }
    /// What the queue and its consumers call this offset.
    [[nodiscard]] uint64_t log_offset(uint64_t offset) const { return std::min(offset, UINT64_MAX - base_) + base_; }
    [[nodiscard]] journal::PartitionId slot_id() const { return slot_id_; }
    /// Batches from the one that has `offset` on. A corrupt abort marker is rebuilt, because clients rely on it.
    [[nodiscard]] Result<std::vector<queue::RecordPtr>> read(uint64_t offset, uint64_t bytes) const;
    /// The same for readers of committed records. Compaction and retention discard the list of aborted transactions, so a later
    /// call of `aborted` may miss some. Nothing if `offset` is below the start offset by now.
    [[nodiscard]] Result<std::optional<ReadBatches>> read_with_aborted(uint64_t offset, uint64_t bytes) const;
    /// Where its records are, for those who wait for more.
    [[nodiscard]] const queue::Queue& queue() const { return queue_; }
    [[nodiscard]] bool is_retired() const { return retired_; }
    /// `watch` is woken when the end or the stable end moves, and when the topic is deleted.
    void add_to(queue::Watch& watch) const { watch.add(queue_, queue_topic_, number_); }
    /// The same for a reader of committed records: writes behind an open transaction do not wake it. This outlives `watch`.
    void add_committed_to(queue::Watch& watch) const { watch.add(queue_, queue_topic_, number_, &has_open_); }
    /// The start offset if batches appended before `oldest_ms` are removed, and those that `keep_bytes` does not need.
    [[nodiscard]] Result<uint64_t> retained_from(int64_t oldest_ms, uint64_t keep_bytes);
    struct Evicted {
        uint64_t begin = 0;
        uint64_t bytes = 0;
    };
    /// The start offset at which its `live_bytes` in the log shrink to `keep_bytes`. The newest batch stays.
    [[nodiscard]] Result<Evicted> eviction_point(uint64_t live_bytes, uint64_t keep_bytes) const;
    /// The end of the batches from `from` on that were appended before `time_ms`.
    [[nodiscard]] Result<uint64_t> appended_before(uint64_t from, int64_t time_ms) const;
    /// An offset below which all timestamps are earlier than `time_ms`.
    [[nodiscard]] Result<uint64_t> seek_start(int64_t time_ms) const;

    /// Readers of committed records see what stands before it: the first record of an open transaction, or the end.
    [[nodiscard]] uint64_t stable_end() const;
    /// Cancelled transactions with records in [from, to).
    [[nodiscard]] std::vector<AbortedRange> aborted(uint64_t from, uint64_t to) const;
    /// Where the open or aborted transaction with the producer's batch at `offset` begins. Nothing if it has committed.
    [[nodiscard]] std::optional<uint64_t> uncommitted_from(int64_t producer_id, uint64_t offset) const;
    /// Markers that `catch_up` found missing beyond the end. They have to be written again before any other record.
    [[nodiscard]] std::vector<MarkerCopy> take_lost_markers();
    struct Marker {
        BatchProducer producer;
        bool committed = false;
        queue::Ticket ticket;  // empty: the producer has no open transaction here, so nothing was written
    };
    /// Starts writing the marker that ends a producer's transaction. The transaction stays open until `await_marker`.
    [[nodiscard]] Result<Marker> append_marker(const BatchProducer& producer, bool committed, int64_t time_ms);
    /// Returns when the marker is durable, and adds it to `copies` unless that is null.
    [[nodiscard]] Status await_marker(const Marker& marker, MarkerCopies* copies = nullptr);
    /// Both steps.
    [[nodiscard]] Status end_transaction(int64_t producer_id, int16_t epoch, bool committed, int64_t time_ms);

    void set_timestamp_rules(const TimestampRules& rules);
    void set_begin(uint64_t offset);
    /// The log need not retain the records below `offset`.
    void release_below(uint64_t offset);
    /// The log retains its records so long; 0: no longer than a consumer of the queue needs them.
    void keep(int64_t keep_ms, queue::Expiry expiry);
    /// Forgets producers that were silent since `oldest_ms`, and what is told of records that are gone.
    void forget_older(int64_t oldest_ms);
    [[nodiscard]] size_t producer_count() const;
    /// Appends the time of each producer's last batch.
    void append_producer_times(std::vector<int64_t>& out) const;
    /// To be saved.
    [[nodiscard]] PartitionState state();

    [[nodiscard]] RecentRecords& recent_records() const { return recent_records_; }
    [[nodiscard]] CompactedPlace& compacted() const { return *compacted_; }
    /// Somebody who keeps records in the log until they are compacted.
    [[nodiscard]] Result<std::shared_ptr<queue::Consumer>> keep_from(uint64_t offset, std::string name);
    /// A place in a log that does not keep records for long, for a reader who may come late.
    [[nodiscard]] Result<std::unique_ptr<queue::Consumer>> add_reader(std::string name, uint64_t offset);

  private:
    struct Batch {
        int32_t first = 0;
        int32_t last = 0;
        uint64_t offset = 0;
        queue::Ticket ticket;    // empty: it is durable
        int64_t append_ms = -1;  // as in `Sent`; not in a saved state
    };
    struct Producer {
        int16_t epoch = 0;
        int64_t time_ms = 0;
        std::vector<Batch> batches;  // the latest ones
        /// While none is known: the number of the one that was refused, for what its producer sent behind it comes earlier.
        std::optional<int32_t> expected;
    };
    [[nodiscard]] Result<std::vector<queue::RecordPtr>> read_stored(uint64_t offset, uint64_t bytes) const;
    /// Appends the abort markers that belong in a gap. `next`: the batch after it, if any.
    void rebuild_abort_markers(uint64_t from,
                               uint64_t to,
                               const queue::Record* next,
                               std::vector<queue::RecordPtr>& out) const;
    [[nodiscard]] Result<std::vector<queue::RecordPtr>> read_shown(uint64_t offset, uint64_t bytes) const;
    [[nodiscard]] uint64_t own_offset(uint64_t in_log) const { return in_log - std::min(in_log, base_); }
    [[nodiscard]] uint64_t log_begin() const { return own_offset(queue_.begin_offset(queue_topic_, number_)); }
    // These two translate offsets.
    [[nodiscard]] Result<std::vector<queue::RecordPtr>> read_log(uint64_t offset,
                                                                 uint64_t bytes,
                                                                 uint32_t head_bytes = UINT32_MAX) const;
    [[nodiscard]] Result<journal::TrimPoint> trim_point(journal::Trim trim) const;
    void begin_transaction(int64_t producer_id, uint64_t offset);
    void close(const BatchProducer& producer, bool committed, uint64_t offset);
    void note_timestamp(const BatchHeader& header, int64_t append_ms);
    void settle(Producer& producer) const;
    [[nodiscard]] Sent judge(const Producer& producer, const BatchHeader& header, bool& is_new) const;
    void expect(const BatchHeader& refused, int64_t time_ms);
    static void remember(Producer& producer, const BatchHeader& header, Batch batch, int64_t time_ms);

    queue::Queue& queue_;  // outlives this
    const uint32_t queue_topic_;
    const uint32_t number_;  // in the queue's topic
    const journal::PartitionId slot_id_ = 0;
    const uint64_t base_ = 0;
    std::atomic<uint64_t>* const written_bytes_ = nullptr;
    const Show show_;  // empty: the records are batches
    const std::shared_ptr<CompactedPlace> compacted_;
    mutable RecentRecords recent_records_;
    mutable std::mutex mutex_;  // guards what follows, and the order in which batches are appended
    TimestampRules timestamp_rules_;
    uint64_t begin_ = 0;
    uint64_t read_to_ = 0;
    std::atomic<int64_t> first_ms_{INT64_MIN};  // the oldest batch is not older
    uint64_t epoch_ = 0;
    std::atomic<bool> retired_{false};   // reads check it without the lock
    bool follows_ = false;               // another node leads
    int64_t noted_from_ms_ = INT64_MAX;  // `ahead_ms_` covers the batches appended from then on
    int64_t ahead_ms_ = 0;               // the most that a timestamp was ahead of its append time
    std::map<int64_t, Producer> producers_;
    std::map<int64_t, uint64_t> open_;             // transactions: none of their records stands before that offset
    std::atomic<bool> has_open_ = !open_.empty();  // for the queue, which cannot take the lock
    std::vector<AbortedRange> aborted_;
    std::vector<MarkerCopy> lost_markers_;  // see `take_lost_markers`
};

}  // namespace belfry::kafka
