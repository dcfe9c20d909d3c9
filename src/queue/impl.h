#pragma once

#include "journal/shared_log.h"
#include "queue/gather.h"
#include "queue/group_positions.h"
#include "queue/queue.h"
#include "queue/ring.h"

#include <condition_variable>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <thread>

namespace belfry::queue {

struct PendingRecord {
    Append record;
    int64_t time_ms = 0;
    int64_t arrived_ms = 0;  // monotonic
    uint32_t place = 0;      // of its partition
};

/// When a record came. What came in this run is as old as the monotonic clock says, whatever is done to the wall clock.
struct RecordAge {
    int64_t time_ms = 0;
    int64_t arrived_ms = 0;
    [[nodiscard]] int64_t at(const Clock& clock) const {
        return std::max<int64_t>(0, arrived_ms != 0 ? clock.monotonic_ms() - arrived_ms : clock.now_ms() - time_ms);
    }
};

/// The records of one commit cycle and what their tickets wait for.
struct Ticket::Group {
    std::vector<PendingRecord> records;
    uint64_t bytes = 0;
    uint64_t epoch = 0;             // in which they were accepted
    std::vector<uint64_t> offsets;  // after an error: of the first records, which were kept
    std::optional<Error> error;
    std::atomic<uint32_t> done{0};
    void finish(std::optional<Error> outcome);
};

/// All of it guarded by the queue's mutex, except what is const.
struct ConsumerState {
    ConsumerOptions options;
    uint32_t place = 0;     // of its partition
    uint64_t position = 0;  // next to be polled
    uint64_t applied = 0;
    uint64_t stored = 0;
    uint64_t skipped = 0;
    bool flush_wanted = false;
    bool woken = false;
    std::condition_variable arrived;  // a record, or `woken`
    uint64_t live_from = 0;           // offsets from here on are counted in live bytes
    uint64_t applied_live_bytes = 0;  // of PartitionState::live_bytes
    struct Given {
        uint64_t next_offset = 0;
        RecordAge age;
        uint64_t bytes = 0;
    };
    std::deque<Given> given;  // polled, not applied
};

struct PartitionState {
    uint32_t topic = 0;
    uint32_t number = 0;  // in its topic
    journal::PartitionId id = 0;
    uint64_t begin = 0;
    uint64_t end = 0;         // committed
    uint64_t lazy_index = 0;  // in the log, behind its last lazily committed block
    uint64_t live_bytes = 0;  // appended since start
    uint64_t released_below = 0;
    uint64_t overflow_offset = 0;    // see `Queue::overflow_offset`
    std::optional<int64_t> keep_ms;  // other than the topic's
    Expiry expiry = Expiry::by_time;
    std::vector<std::shared_ptr<ConsumerState>> consumers;
    struct Watcher {
        Watch* watch = nullptr;
        const std::atomic<bool>* ignores_commits = nullptr;
    };
    std::vector<Watcher> watches;
    std::map<std::string, FailoverHold> holds;  // by name

    void announce_commit() const {
        for (const Watcher& one : watches)
            if (one.ignores_commits == nullptr || !*one.ignores_commits) one.watch->wake();
    }
};

/// Belfry's own topics that only clusters use; after the built-in ones, opened by name.
inline constexpr std::string_view CLUSTER_TOPICS[] = {"notified"};

/// As readers get what stands in the log.
[[nodiscard]] std::vector<RecordPtr> records_of(const journal::LogSlice& slice, uint32_t topic, uint32_t partition);

struct TopicState {
    std::string name;
    std::optional<int64_t> keep_ms;  // other than the queue's
    bool own = false;                // Belfry's, not a user's
    std::vector<uint32_t> places;    // of its partitions
    uint32_t next = 0;               // partition of the next record without a key
};

struct Queue::Impl {
    Clock& clock;
    const QueueConfig config;
    const uint64_t record_bytes_max;
    const std::vector<journal::Quarantine> damaged;
    std::shared_ptr<journal::Log> log;  // null when closed; readers hold their own
    journal::SharedLog* const shared;   // the same, when several nodes have it; else null
    std::thread writer;
    Gather gather;                 // the writer's own
    uint64_t unchecked_bytes = 0;  // the writer's own: committed since `check_disk`
    std::mutex reclaim_mutex;      // held during a step of `reclaim`

    mutable std::mutex mutex;               // guards all below
    std::condition_variable work;           // for the writer
    mutable std::condition_variable grown;  // for `wait_for_commit`
    std::deque<TopicState> topics;          // these three grow on the writer's thread only
    std::deque<PartitionState> partitions;  // of all topics, and the one of the groups' positions
    std::unordered_map<journal::PartitionId, uint32_t> places;
    std::map<std::string, uint32_t, std::less<>> topic_numbers;  // by name
    static constexpr uint32_t NO_PLACE = UINT32_MAX;
    uint32_t groups_place = NO_PLACE;  // until a group saves its position
    GroupPositions groups;
    uint64_t groups_begin = 0;  // the record from which on `groups` can be made again
    Ring ring;
    std::deque<std::shared_ptr<Ticket::Group>> pending;
    std::optional<int64_t> committing_since_ms;  // when the first record of the group that is being committed arrived
    std::string commit_error;                    // of the last commit; empty if it succeeded
    int64_t commit_error_ms = 0;                 // monotonic
    uint64_t pending_bytes = 0;
    uint64_t pending_records = 0;
    std::vector<std::function<void()>> commands;
    uint64_t lazy_index =
        0;  // in the log, behind the last lazily committed block; these three change on the writer's thread
    uint64_t synced_index = 0;             // the blocks below need no sync
    int64_t lazy_deadline_ms = INT64_MAX;  // monotonic
    bool closing = false;
    bool failed = false;
    bool retention_on = false;
    bool tidy_wanted = false;
    bool stored_moved = false;
    bool is_spool_cramped = false;  // the disk is nearly full, so segments stay small and go as soon as they are sent
    std::optional<int64_t> pinned_since_ms;  // monotonic; see `request_early_flushes`
    bool has_news = false;                   // of a log that several nodes share
    bool follows = false;                    // another node's queue appends
    uint64_t news_count = 0;                 // times that such were taken
    uint64_t epoch;
    uint64_t refused = 0;  // this and the next four: since start
    uint64_t appended_records = 0;
    uint64_t appended_bytes = 0;
    uint64_t ring_reads = 0;
    uint64_t log_reads = 0;
    DiskGuard disk_guard = DiskGuard::ok;
    DiskSpace disk;
    journal::LogReserve reserve;  // appends count against it while free space is short
    uint64_t log_used_bytes = 0;
    uint64_t log_held_bytes = 0;  // of these: retired, but a shared log keeps them for a node that copies it
    uint64_t log_allocated_bytes = 0;
    uint64_t log_segments = 0;
    std::optional<uint64_t> spool_bytes_max;  // see `Queue::use_as_spool`
    ProducerLimit producer_limit = ProducerLimit::none;
    std::set<journal::PartitionId> over_share;  // see `reject_producers`
    static constexpr size_t SYNC_TIMES = 512;   // commit cycles behind p50 and p99
    std::array<int64_t, SYNC_TIMES> sync_times_ns{};
    uint64_t sync_count = 0;

    Impl(std::unique_ptr<journal::Log> l, Clock& c, QueueConfig q)
        : clock(c),
          config(q),
          record_bytes_max(std::min(l->block_bytes_max(), q.pending_bytes_max)),
          damaged(l->damaged()),
          log(std::move(l)),
          shared(dynamic_cast<journal::SharedLog*>(log.get())),
          gather(q.gather_ms * 1'000'000),
          ring(q.ring_bytes),
          epoch(log->term()) {}

    ~Impl() {
        if (log && shared != nullptr) shared->on_news(nullptr);
    }

    Status load_topics();
    Status add_known(std::string_view partition, journal::PartitionId id);
    /// Under the lock.
    uint32_t find_or_add_topic(std::string_view name);
    void take_news();
    void take_block(const journal::LogBlock& block, const std::shared_ptr<const std::string>& buffer);
    Status load_groups();
    Result<uint32_t> add_topic(std::string_view name, uint32_t partition_count);
    Status add_groups();
    void add_partition(PartitionState partition);  // under the lock
    /// Null when there is none.
    [[nodiscard]] const PartitionState* find(uint32_t topic, uint32_t partition) const;
    /// Of a topic of Belfry's own.
    [[nodiscard]] bool is_own(const PartitionState& partition) const {
        return partition.topic < topics.size() && topics[partition.topic].own;
    }
    /// Of a partition of a user's topic.
    [[nodiscard]] int64_t keep_ms_of(const PartitionState& partition) const {
        return partition.keep_ms.value_or(topics[partition.topic].keep_ms.value_or(config.topic_retention_ms));
    }
    [[nodiscard]] Result<uint32_t> route(const Append& record);
    /// Appends what is allowed; under the lock.
    [[nodiscard]] Ticket take(PendingRecord record);
    [[nodiscard]] Result<Ticket> take_position(const GroupPositions::Place& place,
                                               std::optional<uint64_t> offset,
                                               Durability durability = Durability::synced);
    Status skip_to(uint32_t place, uint64_t offset);
    /// Writes all positions of groups anew, so that what was written before may be forgotten.
    Status renew_groups();
    [[nodiscard]] Status check_global(uint64_t more_bytes, Admission admission = Admission::normal) const;
    [[nodiscard]] std::string write_error() const;  // under the lock
    [[nodiscard]] Status check_lag(const PartitionState& partition) const;
    [[nodiscard]] int64_t lag_ms(const ConsumerState& consumer, const PartitionState& partition) const;
    /// Runs `command` on the writer's thread and returns when done; not at all when closing.
    void on_writer(std::function<void()> command);
    void run();
    /// How long the writer's thread may sleep when nothing comes. Longer if its last wait timed out; under the lock.
    [[nodiscard]] int64_t idle_ms(bool was_idle) const;
    /// Waits a moment for records of writers that are known to be about to come; under `lock`.
    void gather_records(std::unique_lock<std::mutex>& lock);
    void commit_group(Ticket::Group& group);
    void wake_consumers();  // all of them, under the lock
    void fail_pending(Ticket::Group& group, const Error& error);

    // lazy_sync.cpp, on the writer's thread
    /// Commits the group's blocks, the last of which has this index.
    [[nodiscard]] Status commit_blocks(const Ticket::Group& group, uint64_t index);
    [[nodiscard]] Status sync_lazy_blocks();
    void note_synced();

    // reclaim.cpp
    /// By the log's partition ID: the first offset that a consumer or a retention needs.
    [[nodiscard]] Result<std::vector<uint64_t>> live_offsets(const journal::Log& from) const;
    /// Space is short, so even small amounts of garbage are worth a copy. Under the lock.
    [[nodiscard]] bool needs_space() const;
    /// The index below which parts may be archived.
    [[nodiscard]] uint64_t archivable_below(const std::vector<journal::LogPart>& parts, bool asks_to_save);

    // cluster_holds.cpp
    /// Does a lagging replica or the next leader need this part? `newer_bytes` as for `is_kept`. Under the lock.
    [[nodiscard]] bool is_held_for_cluster(const journal::LogPart& part, uint64_t newer_bytes) const;

    // retention.cpp, on the writer's thread
    void housekeep();
    void check_disk();
    void measure_log();
    /// Whether a full disk still admits such an append. Under the lock, on any thread.
    [[nodiscard]] bool fits_reserve(uint64_t bytes, Admission admission) const;
    [[nodiscard]] ProducerLimit find_producer_limit() const;  // under the lock
    enum class Cheap { count, are_asked, all_are_asked };
    /// Does anybody need this part of the log, or a retention keep it? `newer_bytes`: it has so many, with those behind it.
    /// Consumers that save cheaply need none when they are asked to; with `all_are_asked`, no `must` consumer does. Under the lock.
    [[nodiscard]] bool is_kept(const journal::LogPart& part, uint64_t newer_bytes, Cheap cheap) const;
    void mark_overflow(const std::vector<journal::LogPart>& parts);
    void mark_flushes(const std::vector<journal::LogPart>& parts);
    void retire(const std::vector<journal::LogPart>& parts);

    // early_flush.cpp, on the writer's thread
    void request_early_flushes(const std::vector<journal::LogPart>& parts);
    /// By partition ID: an estimate of the WAL bytes that a store has yet to flush.
    [[nodiscard]] std::vector<uint64_t> unflushed_bytes() const;
    /// The consumers whose flush would release far more of the WAL than it writes. Under the lock.
    [[nodiscard]] std::vector<ConsumerState*> pinning_consumers(const std::vector<journal::LogPart>& parts,
                                                                const std::vector<uint64_t>& unflushed) const;
};

}  // namespace belfry::queue
