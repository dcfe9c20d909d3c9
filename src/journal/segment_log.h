#pragma once

#include "base/clock.h"
#include "base/file.h"
#include "journal/format.h"
#include "journal/log.h"

#include <functional>
#include <map>
#include <shared_mutex>

namespace belfry::journal {

enum class SyncPolicy {
    batch,     // fdatasync before an append is acknowledged
    interval,  // acknowledged after the write; fdatasync every sync_interval_ms: a power cut may cost that much
    never,     // left to the kernel
};

struct JournalConfig {
    std::string directory;
    uint64_t segment_bytes = 128ULL << 20;   // a segment is closed when the next block would pass it
    uint64_t block_bytes_max = 64ULL << 20;  // body of one block
    SyncPolicy sync_policy = SyncPolicy::batch;
    int64_t sync_interval_ms = 100;
    uint32_t spare_segments_max = 2;  // retired segments kept for reuse (rewriting blocks on disk is ~3x faster)
    int64_t spare_keep_ms = 60'000;   // spares are removed when no segment was closed for so long
    /// What the opening finds from this index on is not committed: it stays unseen and may be cut off. Who copies a log
    /// knows how far it is agreed on; on one node all that is found counts.
    uint64_t committed_below = UINT64_MAX;
    uint64_t reserve_bytes = 0;  // see `LogReserve`; limited to one segment
    /// Several nodes have the same blocks. So what is damaged here is not passed over: this copy has to be made anew.
    [[nodiscard]] bool shared() const { return committed_below != UINT64_MAX; }
};

/// What the start found; for the log line, the status page and tests.
struct RecoveryReport {
    bool clean_shutdown = false;
    uint64_t segments = 0;
    uint64_t blocks_scanned = 0;
    uint64_t bytes_scanned = 0;
    uint64_t torn_bytes_cut = 0;  // an unacknowledged tail
    std::vector<Quarantine> quarantined;
};

/// The last committed block, and where each partition goes on behind it.
struct CommittedEnd {
    uint64_t index = 0;
    uint32_t term = 0;
    std::vector<PartitionBase> partitions;
    friend bool operator==(const CommittedEnd&, const CommittedEnd&) = default;
};

struct ReadBlocks {
    uint64_t index = 0;
    uint64_t limit_bytes = 1 << 20;  // of bodies; at least one block is given when there is one
    bool bodies = true;              // else only those of partition 0
};

class Segment;

/// Segments on the local disk. Format: journal/format.h.
class SegmentLog final : public Log {
  public:
    /// Called once when the log cannot go on safely (a failed fdatasync). The default ends the process.
    using FatalHook = std::function<void(const Error&)>;

    [[nodiscard]] static Result<std::unique_ptr<SegmentLog>> open(FileSystem& files,
                                                                  Clock& clock,
                                                                  JournalConfig config,
                                                                  FatalHook on_fatal = nullptr);
    /// Clean shutdown: syncs, gives preallocated space back, leaves the mark that spares the next start its scan.
    ~SegmentLog() override;

    Result<std::vector<LogPosition>> append(std::span<const LogEntry> entries) override;
    Status commit(uint64_t index) override;
    Status commit_lazily(uint64_t index) override;
    Status cut_from(uint64_t index) override;
    uint32_t term() const override;
    Result<LogSlice> read(const ReadFrom& from) const override;
    Result<TrimPoint> trim_point(const Trim& trim) const override;
    uint64_t tail() const override;
    uint64_t high_watermark() const override;
    Result<std::vector<PartitionId>> open_partitions(std::span<const std::string> names) override;
    std::vector<PartitionState> partitions() const override;

    /// A part is a segment. Full ones that are forgotten may be kept as spares.
    std::vector<LogPart> parts() const override;
    Status end_part() override;
    Status forget_below(uint64_t index) override;
    LogSize size() const override;
    std::vector<uint64_t> live_bytes(std::span<const uint64_t> live_from) const override;
    /// Copies the live blocks of the oldest segments into an archive, or rewrites, merges or deletes archives.
    Result<Reclaimed> reclaim(const Reclaim& plan) override;

    /// Interval sync, dropping of spares.
    Status tick() override;
    std::optional<int64_t> next_tick_ms() const override;
    bool failed() const override;
    Result<DiskSpace> space() const override;
    LogReserve reserve() const override;
    uint64_t block_bytes_max() const override;
    const std::vector<Quarantine>& damaged() const override { return recovery_.quarantined; }
    [[nodiscard]] const RecoveryReport& recovery() const { return recovery_; }

    // For who keeps this log equal to other nodes' (segment_log_copy.cpp).
    /// Makes an empty log that goes on behind the end of another one. There is none in the directory yet.
    [[nodiscard]] static Status begin_behind(FileSystem& files,
                                             Clock& clock,
                                             JournalConfig config,
                                             const CommittedEnd& end);
    /// As `append`, for blocks that another copy has: nothing is written when an offset differs from the one it gave.
    [[nodiscard]] Status append(std::span<const LogEntry> entries, std::span<const uint64_t> offsets);
    /// What was appended is durable on return, and unseen until `commit`.
    [[nodiscard]] Status sync();
    /// Any thread, as the next two.
    [[nodiscard]] CommittedEnd committed_end() const;
    [[nodiscard]] uint64_t begin_index() const;        // of the oldest block
    [[nodiscard]] uint32_t term_before_begin() const;  // of the block before the oldest; 0: unknown
    /// Blocks of all partitions, in their order, committed or not; flags with the log's own. Nothing of what
    /// is read may be cut off meanwhile. `not_found`: forgotten, or not there yet.
    [[nodiscard]] Result<LogSlice> read_blocks(const ReadBlocks& from) const;

  private:
    SegmentLog(FileSystem& files, Clock& clock, JournalConfig config, FatalHook on_fatal);
    RecoveryReport recovery_;
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace belfry::journal
