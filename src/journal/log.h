#pragma once

#include "base/file.h"
#include "base/result.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::journal {

/// A partition of the log: one topic (or one of its partitions) of the queue. 0 is the log's own.
using PartitionId = uint32_t;

/// One block to append.
struct LogEntry {
    /// Takes offsets but is not read back.
    static constexpr uint32_t FILLER = 1U << 17;
    /// Of partition 0: opens the next partition. `open_partitions` appends it; copies of the log take it as any other.
    static constexpr uint32_t DECLARES = 1U << 16;

    PartitionId partition = 0;
    uint32_t record_count = 1;  // offsets the block takes in its partition
    uint32_t flags = 0;         // the caller's, low 16 bits; or one of the above
    uint32_t term = 0;          // in which it was ordered; 0: `Log::term`
    int64_t time_ms = 0;
    std::string_view body;         // borrowed until append returns
    bool may_use_reserve = false;  // see `LogReserve`
};

/// Where an appended block went.
struct LogPosition {
    uint64_t index = 0;   // of the block in the log
    uint64_t offset = 0;  // of its first record in its partition
};

/// One block as read. `body` is valid as long as the slice.
struct LogBlock {
    uint64_t index = 0;
    uint64_t offset = 0;
    PartitionId partition = 0;
    uint32_t record_count = 1;
    uint32_t flags = 0;
    uint32_t term = 0;
    int64_t time_ms = 0;
    std::string_view body;
};

struct LogSlice {
    std::vector<LogBlock> blocks;
    uint64_t next_offset = 0;      // where to read on
    uint64_t skipped_records = 0;  // offsets before or between the blocks that retention or quarantine has taken
    std::vector<std::shared_ptr<const std::string>> buffers;  // what the bodies view
};

struct ReadFrom {
    PartitionId partition = 0;
    uint64_t offset = 0;
    uint64_t limit_bytes = 1 << 20;  // of bodies; at least one block is given when there is one
    /// The caller needs only so much of each body. The log may cut bodies that crash recovery has just verified.
    uint32_t head_bytes = UINT32_MAX;
};

/// Which of a partition's oldest blocks retention removes. A block is removed if any of the three rules applies to it and
/// all blocks before it are removed. Sizes are those of bodies.
struct Trim {
    PartitionId partition = 0;
    uint64_t from = 0;                 // offset; blocks below it are removed already
    uint64_t to = UINT64_MAX;          // offset; blocks that reach past it stay
    int64_t oldest_ms = INT64_MIN;     // it was appended before this time
    uint64_t keep_bytes = UINT64_MAX;  // at least so much stays after it
    uint64_t drop_bytes = 0;           // less than this was removed before it, and it is not the last one
};
struct TrimPoint {
    uint64_t offset = 0;             // `from`, or the end of the last block that is removed
    std::optional<int64_t> time_ms;  // of the first block that stays
    uint64_t dropped_bytes = 0;
    uint64_t kept_bytes = 0;

    /// Removes the next block, or page of blocks, if `trim` says so.
    bool drop(const Trim& trim, uint64_t end_offset, int64_t newest_ms, uint64_t bytes) {
        const uint64_t left = kept_bytes - std::min(kept_bytes, bytes);
        const bool evicted = dropped_bytes < trim.drop_bytes && left > 0;
        if (end_offset > trim.to || !(newest_ms < trim.oldest_ms || left >= trim.keep_bytes || evicted)) return false;
        offset = end_offset;
        dropped_bytes += bytes;
        kept_bytes = left;
        return true;
    }
};

/// What the log still has to keep.
struct Reclaim {
    std::vector<uint64_t> live_from;  // by partition ID: the first offset that is needed. Later partitions need all.
    uint64_t below_index = 0;         // parts that end after it stay as they are
    uint64_t slack_bytes = 0;         // less garbage than this is not worth a copy
    bool urgent = false;              // the disk is almost full
};
enum class Reclaimed {
    nothing,     // there is too little garbage
    some,        // call again, after forgetting the parts that are `archived`
    needs_part,  // the garbage is in the last part: call `end_part` first
};

struct PartitionState {
    std::string name;
    PartitionId id = 0;
    uint64_t begin_offset = 0;  // oldest kept
    uint64_t end_offset = 0;    // next to be given
};

/// A stretch of the log that is forgotten as a whole.
struct LogPart {
    uint64_t end_index = 0;  // behind its last block
    uint64_t used_bytes = 0;
    int64_t newest_ms = 0;
    std::vector<std::pair<PartitionId, uint64_t>> end_offsets;  // of the partitions that have blocks in it
    bool archived = false;  // `reclaim` has copied its live blocks: no read needs it
};

struct LogSize {
    uint64_t parts = 0;
    uint64_t used_bytes = 0;       // written
    uint64_t allocated_bytes = 0;  // on disk, with what is reserved
    int64_t oldest_ms = 0;         // time of the oldest block kept; 0 when empty
};

/// Space that the log has preallocated for a completely full disk. An append starts to use it only if all its entries may.
struct LogReserve {
    uint64_t bytes = 0;
    uint64_t left_bytes = 0;
    bool is_in_use = false;  // until a new reserve can be allocated
};

/// A range of the log that could not be read back at open: kept on disk, never served.
struct Quarantine {
    std::string file;
    uint64_t from_byte = 0;
    uint64_t to_byte = 0;
    uint64_t from_index = 0;
    uint64_t to_index = 0;
    std::string reason;
};

/// The one ordered, durable log behind all topics. Offsets are a pure function of the log. What is committed stays, in
/// its place, until it is forgotten from the log's beginning or reclaimed; what is only appended may be cut off and replaced.
/// `read`, `trim_point`, `live_bytes`, `tail`, `high_watermark`, `partitions`, `parts`, `size`, `failed`, `space` and `damaged`
/// are for any thread, `reclaim` is for one thread at a time, and the rest is for the one that appends.
class Log {
  public:
    virtual ~Log() = default;

    /// Orders and writes the entries in one go; not durable and not readable before `commit`. On an error nothing is
    /// appended (`too_large`; `try_again`: disk full; `unavailable`: the log has failed) and a new term has begun.
    [[nodiscard]] virtual Result<std::vector<LogPosition>> append(std::span<const LogEntry> entries) = 0;
    /// Returns when all up to and including `index` is safe under the log's policy, and lets readers see it. After an
    /// error nothing that was appended and not committed is in the log any more, or the log has failed.
    [[nodiscard]] virtual Status commit(uint64_t index) = 0;
    /// Like `commit`, but the log may leave the sync to the next `commit`, which may repeat the index.
    [[nodiscard]] virtual Status commit_lazily(uint64_t index) { return commit(index); }
    /// Takes back the blocks from `index` on, none of which is committed: their indexes and offsets are given again, and
    /// partitions that they declared are gone. A copy of the log does it when another leader has ordered other blocks.
    [[nodiscard]] virtual Status cut_from(uint64_t index) = 0;
    /// The term in which entries are appended that name none. Terms rise along the log. One begins with each opening, each
    /// failed write and each leader: who builds on earlier records compares it to learn whether one of them may be lost.
    [[nodiscard]] virtual uint32_t term() const = 0;

    /// Committed blocks of a partition from an offset on.
    [[nodiscard]] virtual Result<LogSlice> read(const ReadFrom& from) const = 0;
    /// Where a partition starts after retention. It reads no blocks and changes nothing.
    [[nodiscard]] virtual Result<TrimPoint> trim_point(const Trim& trim) const = 0;
    /// The index the next appended block gets.
    [[nodiscard]] virtual uint64_t tail() const = 0;
    /// Everything below this index is committed.
    [[nodiscard]] virtual uint64_t high_watermark() const = 0;

    /// The partitions of these names; new ones are made durable together.
    [[nodiscard]] virtual Result<std::vector<PartitionId>> open_partitions(std::span<const std::string> names) = 0;
    [[nodiscard]] Result<PartitionId> open_partition(std::string name) { return TRY(open_partitions({&name, 1}))[0]; }
    [[nodiscard]] virtual std::vector<PartitionState> partitions() const = 0;

    /// Oldest first; the last one is written to.
    [[nodiscard]] virtual std::vector<LogPart> parts() const = 0;
    /// What is appended from here on goes into a new part.
    [[nodiscard]] virtual Status end_part() = 0;
    /// Forgets the oldest parts, as far as they end at or below `index`; never the last one.
    [[nodiscard]] virtual Status forget_below(uint64_t index) = 0;
    [[nodiscard]] virtual LogSize size() const = 0;
    /// By partition ID: an estimate of the space that its blocks take from `live_from[ID]` on.
    [[nodiscard]] virtual std::vector<uint64_t> live_bytes(std::span<const uint64_t> live_from) const = 0;
    /// One step of garbage collection, which copies at most about one part. Live blocks stay readable at their offsets.
    [[nodiscard]] virtual Result<Reclaimed> reclaim(const Reclaim& plan) = 0;

    /// Periodic work: call it about once a second, and at `next_tick_ms`.
    [[nodiscard]] virtual Status tick() = 0;
    /// When `tick` has something urgent (monotonic); nothing: when it has not.
    [[nodiscard]] virtual std::optional<int64_t> next_tick_ms() const = 0;
    /// A write or sync has failed: nothing is appended until the log is opened again.
    [[nodiscard]] virtual bool failed() const = 0;
    /// Of the disk that the log fills.
    [[nodiscard]] virtual Result<DiskSpace> space() const = 0;
    [[nodiscard]] virtual LogReserve reserve() const { return {}; }
    [[nodiscard]] virtual uint64_t block_bytes_max() const = 0;
    /// What the opening found.
    [[nodiscard]] virtual const std::vector<Quarantine>& damaged() const = 0;
};

}  // namespace belfry::journal
