#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "journal/log.h"
#include "queue/topic.h"

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::queue {

struct QueueConfig {
    uint64_t pending_bytes_max = 64ULL << 20;       // accepted, not yet on disk; past it appends are refused
    uint64_t commit_bytes_max = 4ULL << 20;         // one write and one sync
    int64_t gather_ms = 1;                          // a commit waits so long for writers that run side by side
    uint64_t ring_bytes = 64ULL << 20;              // newest records in memory for consumers that keep up
    uint64_t lag_bytes_max = 256ULL << 20;          // a `must` consumer further behind makes appends be refused
    int64_t lag_ms_max = 60'000;                    // or this old its next record, once lag_bytes_max / 8 is behind too
    uint64_t unstored_bytes_max = 1ULL << 30;       // log held only by stores that keep it in memory: ask them to flush
    uint64_t log_bytes_max = 16ULL << 30;           // past it appends are refused until stores have flushed
    int64_t retention_ms = 0;                       // kept on after all `must` consumers have stored it
    uint64_t retention_bytes = 1ULL << 30;          // at most this much is kept by retention_ms
    bool own_topics = true;                         // false: all topics are users'
    int64_t topic_retention_ms = 7 * 86'400'000LL;  // users' topics
    uint64_t topic_bytes_max = UINT64_MAX;          // past it producers are rejected
    double disk_low_ratio = 0.85;                   // used; from here built-in topics keep only what consumers need
    double disk_full_ratio = 0.95;                  // used; from here appends are refused
    uint64_t disk_reserve_bytes = 64ULL << 20;      // free; appends are refused below this whatever the ratio
    uint64_t trim_bytes = 1ULL << 20;               // an open segment that nobody needs is dropped above this size
    int64_t housekeeping_ms = 1'000;
    /// In a cluster, segments that a lagging replica or the next leader needs stay this long, up to `retention_bytes`.
    int64_t catch_up_ms = 3'600'000;
    uint64_t disk_preallocate_bytes = 4ULL << 20;  // the WAL's `journal::LogReserve`
    /// See `Durability::lazy`; 0 syncs every record. The default ends just after a round of 10 s samples, not amid one,
    /// which would cost another commit of the file system's journal.
    int64_t lazy_sync_ms = 31'000;
};

/// With less free space than this, a disk is full. The default ratio is capped in bytes.
[[nodiscard]] uint64_t required_free_bytes(const QueueConfig& config, const DiskSpace& disk);
/// Starts the error of an append that a full disk rejects. Agents look for it in their server's response.
inline constexpr std::string_view DISK_FULL_ERROR = "the disk is full";

/// A record as consumers see it. `decoded` is what the producer built anyway (see `Append`); null after a replay.
struct Record {
    uint32_t topic = 0;
    uint32_t partition = 0;
    uint32_t record_count = 1;
    uint64_t offset = 0;
    int64_t time_ms = 0;
    int64_t arrived_ms = 0;       // monotonic; 0 of what was read from the log
    std::string payload_storage;  // empty when `buffer` owns the bytes
    std::string_view payload;
    std::shared_ptr<const void> decoded;
    uint64_t decoded_bytes = 0;
    std::shared_ptr<const std::string> buffer;
    [[nodiscard]] uint64_t next_offset() const { return offset + record_count; }
};
using RecordPtr = std::shared_ptr<const Record>;

/// Which limits can reject an append.
enum class Admission {
    normal,
    producer,    // also rejected at a `ProducerLimit`
    metadata,    // may use most of the disk reserve, so that consumers can commit on a full disk
    cleanup,     // may use all of the disk reserve, because deleting data or shortening its retention frees space
    monitoring,  // may use a smaller part of the disk reserve than metadata, so that alarms have data on a full disk
};

/// What a completed ticket promises. A replicated log syncs every record.
enum class Durability {
    synced,
    /// For records that no client waits for. They are written, so they survive a crash of the process, but are synced
    /// only with the next other record, by `Queue::sync`, or after `lazy_sync_ms`.
    lazy,
};

struct Append {
    static constexpr uint32_t ANY_PARTITION = UINT32_MAX;

    uint32_t topic = 0;
    std::string payload;
    std::shared_ptr<const void> decoded;  // the same content decoded, so that live consumers need not; may be null
    uint64_t decoded_bytes = 0;           // its size in memory, for the ring's budget
    uint32_t record_count = 1;
    /// When not 0: refused (`unavailable`) if the queue has lost records since that `Queue::epoch()`.
    uint64_t expected_epoch = 0;
    /// Of the topic. ANY_PARTITION: records of one key go to one partition, those without a key to each in turn.
    uint32_t partition = ANY_PARTITION;
    std::string key;
    Admission admission = Admission::normal;
    int64_t time_ms = 0;  // when another log received it; 0: now
    Durability durability = Durability::synced;
};

/// Tells when an accepted record is durable. Cheap to copy.
class Ticket {
  public:
    Ticket() = default;
    /// Blocks until the record is on disk (or refused); gives its offset.
    [[nodiscard]] Result<uint64_t> wait() const;
    [[nodiscard]] bool done() const;
    /// Stands for no record.
    [[nodiscard]] bool empty() const { return group_ == nullptr; }

  private:
    friend class Queue;
    struct Group;
    Ticket(std::shared_ptr<Group> group, size_t place) : group_(std::move(group)), place_(place) {}
    std::shared_ptr<Group> group_;
    size_t place_ = 0;
};

enum class ConsumerPolicy {
    must,      // retention never passes it; when it lags, senders are slowed
    may_skip,  // when it lags past the ring or retention it jumps to the newest; counted
    may_lag,   // the log is kept for it up to `keep_bytes` and `keep_ms`, no sender is slowed; beyond that it goes on
               // behind what is gone; counted
};

struct ConsumerOptions {
    std::string name;
    uint32_t topic = 0;
    ConsumerPolicy policy = ConsumerPolicy::must;
    uint64_t position = 0;    // first offset wanted: what its store does not hold yet
    uint64_t keep_bytes = 0;  // may_lag: of the whole log from its position on; at most half of log_bytes_max counts
    int64_t keep_ms = 0;      // may_lag: the age of what is kept for it
    uint32_t partition = 0;
    /// must: saving its state is cheap, so it is asked to as soon as it alone keeps a part of the log from being removed.
    bool saves_cheaply = false;
    /// When not empty: it goes on where the group was (`position` is for a group that is new here), and `stored_up_to`
    /// saves where the group is. For consumers without a store that says it.
    std::string group;
    /// It calls `Queue::sync` before it persists an offset outside this log. Otherwise `poll` syncs lazy records first.
    bool reads_unsynced = false;
};

/// How far a group of consumers is: the first offset that it has not done yet.
struct GroupPosition {
    std::string group;
    uint32_t topic = 0;
    uint32_t partition = 0;
    uint64_t offset = 0;
};

class Queue;
struct ConsumerState;

/// One reader of one partition of a topic. `poll` belongs to one thread; the rest may be called from any. The queue outlives it.
class Consumer {
  public:
    ~Consumer();
    Consumer(const Consumer&) = delete;
    Consumer& operator=(const Consumer&) = delete;

    /// Records from the position on, at most about `limit_bytes`; waits up to `timeout_ms` for the first. Empty: none
    /// came, a flush was requested, or the queue was closed. Moves the position.
    [[nodiscard]] Result<std::vector<RecordPtr>> poll(int64_t timeout_ms, uint64_t limit_bytes = 4ULL << 20);
    /// All below is applied (visible to queries): what lag and back-pressure are measured by.
    void applied_up_to(uint64_t offset);
    /// All below is durable in the consumer's store: the log may forget it.
    void stored_up_to(uint64_t offset);
    /// The log holds more for this consumer's store than it should: time to flush. Cleared by stored_up_to.
    [[nodiscard]] bool flush_wanted() const;
    /// Wakes a waiting `poll`.
    void wake();
    [[nodiscard]] uint64_t position() const;
    [[nodiscard]] uint64_t end() const;
    /// Records that were gone before it could read them.
    [[nodiscard]] uint64_t skipped() const;

  private:
    friend class Queue;
    Consumer(Queue& queue, std::shared_ptr<ConsumerState> state);
    Queue& queue_;  // outlives this
    std::shared_ptr<ConsumerState> state_;
};

/// Waits for new records in some partitions, of one queue or several, which outlive it. One thread.
class Watch {
  public:
    Watch() = default;
    /// Calls `on_wake` instead of ending a `wait`. It runs under the queue's lock, so it must not call the queue.
    explicit Watch(std::function<void()> on_wake) : on_wake_(std::move(on_wake)) {}
    ~Watch();
    Watch(const Watch&) = delete;
    Watch& operator=(const Watch&) = delete;

    /// While `ignores_commits` is set, only `Queue::wake_watches` wakes this watch for the partition. The flag outlives it.
    void add(Queue& queue, uint32_t topic, uint32_t partition, const std::atomic<bool>* ignores_commits = nullptr);
    /// True if a partition has changed since it was added, or since the last call.
    [[nodiscard]] bool wait(int64_t timeout_ms);
    /// Any thread.
    void wake();

  private:
    const std::function<void()> on_wake_;
    std::vector<std::pair<Queue*, uint32_t>> places_;
    std::mutex mutex_;  // guards woken_
    std::condition_variable changed_;
    bool woken_ = false;
};

struct ConsumerStatus {
    std::string name;
    std::string topic;
    uint32_t partition = 0;
    ConsumerPolicy policy = ConsumerPolicy::must;
    uint64_t position = 0;  // applied
    uint64_t stored = 0;
    uint64_t end = 0;
    uint64_t lag_records = 0;
    uint64_t lag_bytes = 0;
    int64_t lag_ms = 0;  // age of the oldest record not applied
    uint64_t skipped = 0;
};

struct TopicStatus {
    std::string name;
    uint32_t partition = 0;
    uint64_t begin = 0;
    uint64_t end = 0;
    uint64_t appended_bytes = 0;  // since start
};

enum class DiskGuard { ok, low, full };

/// What rejects appends with `Admission::producer`.
enum class ProducerLimit {
    none,
    size,        // the log is larger than `topic_bytes_max`
    disk_share,  // the disk is almost full, and the log is larger than the space that is left for everything else
    disk_full,
};
struct LogUse {
    uint64_t used_bytes = 0;
    ProducerLimit limit = ProducerLimit::none;
};

/// Who removes a partition's expired records from segments that have to stay.
enum class Expiry {
    by_time,     // `reclaim`
    by_release,  // the owner, through `release_below`
};

/// Records that whichever node leads next may read. Unlike a consumer, a hold exists on every node.
struct FailoverHold {
    uint64_t from = 0;                 // offset
    uint64_t keep_bytes = UINT64_MAX;  // only segments within this many bytes of the log's end
};

struct PartitionAddress {
    uint32_t topic = 0;
    uint32_t partition = 0;
};

struct QueueStatus {
    int64_t oldest_waiting_ms = 0;  // age of the oldest record not yet on disk
    std::string write_error;        // why commits are failing; empty if they are not
    uint64_t pending_records = 0;
    uint64_t pending_bytes = 0;
    uint64_t ring_bytes = 0;
    uint64_t log_bytes = 0;  // allocated on disk
    uint64_t log_used_bytes = 0;
    uint64_t log_segments = 0;
    uint64_t appended_records_total = 0;
    uint64_t appended_bytes_total = 0;
    uint64_t syncs_total = 0;
    double sync_p50_ms = 0;
    double sync_p99_ms = 0;
    uint64_t read_from_ring_total = 0;
    uint64_t read_from_log_total = 0;
    uint64_t refused_total = 0;
    DiskGuard disk_guard = DiskGuard::ok;
    DiskSpace disk;
    std::vector<TopicStatus> topics;
    std::vector<ConsumerStatus> consumers;
    std::vector<journal::Quarantine> quarantined;
    uint64_t reserve_left_bytes = 0;  // of the preallocated reserve
    bool rejects_monitoring = false;  // these two: the disk is full, and their share of the reserve is nearly used up
    bool rejects_metadata = false;
};

/// The queue at the centre: topics over one log, group commit, an in-memory ring, consumers, retention, back-pressure.
/// One writer thread of its own. All members: any thread.
class Queue {
  public:
    [[nodiscard]] static Result<std::unique_ptr<Queue>> open(std::unique_ptr<journal::Log> log,
                                                             Clock& clock,
                                                             QueueConfig config);
    ~Queue();  // like close()

    /// Takes the record, or refuses before taking anything: `try_again` (pending, lag, disk),
    /// `too_large`, `unavailable` (closing, failed, epoch passed).
    [[nodiscard]] Result<Ticket> append(Append record);
    [[nodiscard]] Result<Ticket> append(Topic topic, std::string payload) {
        Append record;
        record.topic = static_cast<uint32_t>(topic);
        record.payload = std::move(payload);
        return append(std::move(record));
    }
    /// Makes the lazy records that are visible now as durable as all others. Free if there are none.
    [[nodiscard]] Status sync() const;
    /// Would `append` refuse now? So that a listener can refuse before it reads and decodes a body.
    [[nodiscard]] Status accepting() const;
    /// The log's term: grows whenever accepted records were lost by a failed write (their tickets say so). Never 0.
    [[nodiscard]] uint64_t epoch() const;

    /// The number of that topic, which has at least so many partitions from then on. Each has offsets of its own. More
    /// partitions send keys to other ones. A name has no '/'.
    [[nodiscard]] Result<uint32_t> open_topic(std::string_view name, uint32_t partitions = 1);
    [[nodiscard]] uint32_t partition_count(uint32_t topic) const;                     // 0: there is no such topic
    [[nodiscard]] uint64_t end_offset(uint32_t topic, uint32_t partition = 0) const;  // committed
    [[nodiscard]] uint64_t begin_offset(uint32_t topic, uint32_t partition = 0) const;
    /// By topic number.
    [[nodiscard]] std::vector<std::string> topic_names() const;
    /// By partition number. Unlike topic numbers, these IDs are stable across restarts and nodes.
    [[nodiscard]] std::vector<journal::PartitionId> partition_ids(uint32_t topic) const;
    [[nodiscard]] std::optional<PartitionAddress> find_partition(journal::PartitionId id) const;

    /// Records of a user's topic are kept so long from now on; 0: no longer than a consumer needs them.
    void keep_topic(uint32_t topic, int64_t keep_ms);
    /// The same for one partition. It overrides `keep_topic`.
    void keep_partition(uint32_t topic, uint32_t partition, int64_t keep_ms, Expiry expiry);
    /// Adds or replaces the hold of that name on a topic's first partition, within the limits of `catch_up_ms`. The saved
    /// positions of groups act as holds too. A single node ignores both.
    void hold_for_failover(uint32_t topic, std::string name, FailoverHold hold);
    /// Makes the log an agent's spool of about `bytes_max`. Delivered records leave it at once, so a nearly full disk admits
    /// appends while the log is small.
    void use_as_spool(uint64_t bytes_max);
    /// The records below this offset exceed the spool's size, and its readers should drop them. As of the last housekeeping.
    [[nodiscard]] uint64_t overflow_offset(uint32_t topic) const;
    /// Replaces the set of partitions whose tenant exceeds its share of the size limit.
    void reject_producers(std::set<journal::PartitionId> partitions);
    /// As of the last housekeeping.
    [[nodiscard]] LogUse log_use() const;
    /// By partition ID: an estimate of the space that unexpired and unreleased records take.
    [[nodiscard]] Result<std::vector<uint64_t>> live_bytes() const;
    /// Where the partition starts after retention. `trim.partition` is ignored.
    [[nodiscard]] Result<journal::TrimPoint> trim_point(uint32_t topic, uint32_t partition, journal::Trim trim) const;
    /// One step of garbage collection, on the caller's thread. True: there may be more to do.
    [[nodiscard]] Result<bool> reclaim();
    /// No file is reclaimed while the result is held.
    [[nodiscard]] std::unique_lock<std::mutex> pause_reclaim();
    /// Wakes the partition's watches, for a change other than a commit.
    void wake_watches(uint32_t topic, uint32_t partition) const;
    /// Retention no longer covers the records below `offset`: they were deleted, or are stored elsewhere.
    void release_below(uint32_t topic, uint32_t partition, uint64_t offset);
    /// Records from an offset on, at most about `limit_bytes`, for readers whose place is not kept here. What is gone is left
    /// out; none: there is nothing yet.
    [[nodiscard]] Result<std::vector<RecordPtr>> read(uint32_t topic,
                                                      uint32_t partition,
                                                      uint64_t offset,
                                                      uint64_t limit_bytes,
                                                      uint32_t head_bytes = UINT32_MAX) const;
    /// `read` for a reader that saves its offset only in this log, so that lazy records need no sync first.
    [[nodiscard]] Result<std::vector<RecordPtr>> read_unsynced(uint32_t topic,
                                                               uint32_t partition,
                                                               uint64_t offset,
                                                               uint64_t limit_bytes,
                                                               uint32_t head_bytes = UINT32_MAX) const;
    /// Runs `copy` while nothing is written and the last part of the log is empty.
    [[nodiscard]] Status copy_log(const std::function<Status()>& copy);
    /// Waits up to `timeout_ms` for something to be written after the state that `seen` stands for; gives the new one.
    uint64_t wait_for_commit(uint64_t seen, int64_t timeout_ms) const;

    /// A position past the topic's end (a store that outlived its log) makes the topic go on from there.
    [[nodiscard]] Result<std::unique_ptr<Consumer>> add_consumer(ConsumerOptions options);
    /// Where a group goes on after a restart, once the ticket is done. Consumers with a group call it themselves.
    [[nodiscard]] Result<Ticket> save_position(const GroupPosition& position,
                                               Durability durability = Durability::synced);
    /// What is durable, by topic and partition.
    [[nodiscard]] std::vector<GroupPosition> positions_of(std::string_view group) const;
    /// Forgets all positions of a group.
    [[nodiscard]] Status forget_group(std::string_view group);
    /// Until called nothing is retired: call it when all stores' consumers are added.
    void start_retention();
    /// Retires now what may go, and returns when that is done.
    void housekeep_now();
    [[nodiscard]] QueueStatus snapshot() const;

    /// No further appends; what is pending is committed; consumers' polls return at once when they have read all.
    void close();

  private:
    friend class Consumer;
    friend class Watch;
    struct Impl;
    explicit Queue(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

}  // namespace belfry::queue
