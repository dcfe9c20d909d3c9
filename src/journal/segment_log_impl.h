#pragma once

#include "journal/segment.h"
#include "journal/segment_log.h"
#include "journal/segment_scan.h"

namespace belfry::journal {

using SegmentList = std::vector<std::shared_ptr<Segment>>;

struct SegmentLog::Impl {
    FileSystem& files;
    Clock& clock;
    const JournalConfig config;
    FatalHook on_fatal;
    std::atomic<bool> failed{false};

    mutable std::shared_mutex mutex;                 // guards what follows, the block maps and the open segment's index
    std::vector<std::shared_ptr<Segment>> segments;  // oldest first; the last is open
    std::vector<PartitionBase> table;                // next_offset counts what is appended
    std::map<std::string, PartitionId, std::less<>> ids;
    std::vector<LooseBlock> loose;  // appended, not committed: from high_watermark on, all in the open segment
    uint32_t last_term = 0;         // of the last block
    SegmentList archives;           // oldest first
    uint64_t archived_below = 0;    // index: the archives have all live blocks below it
    std::vector<uint64_t> starts;   // by partition: reclamation has removed blocks below this offset
    std::atomic<bool> has_manifest{false};

    std::mutex inventory_mutex;  // taken before `mutex`; keeps an older inventory from replacing a newer one

    // of the appending thread, which also reads `segments` to `last_term` without a lock
    bool remains = false;   // of a failed write may stand behind write_at
    uint64_t write_at = 0;  // in the open segment
    uint64_t synced_below = 0;
    bool unsynced = false;
    int64_t last_sync_ms = 0;
    int64_t last_full_roll_ms = 0;
    std::vector<std::string> spares;
    uint64_t spare_number = 0;
    bool has_reserve = false;  // RESERVE_FILE is allocated
    std::string scratch;

    std::atomic<uint32_t> term{0};
    std::atomic<uint64_t> tail{0};
    std::atomic<uint64_t> high_watermark{0};
    std::atomic<uint64_t> spare_bytes{0};

    Impl(FileSystem& f, Clock& c, JournalConfig g, FatalHook hook)
        : files(f), clock(c), config(std::move(g)), on_fatal(std::move(hook)) {}

    [[nodiscard]] std::string path(std::string_view name) const { return fmt::format("{}/{}", config.directory, name); }
    [[nodiscard]] OnCorruption on_corruption() const {
        return config.shared() ? OnCorruption::fail : OnCorruption::skip;
    }
    [[nodiscard]] Segment& open_segment() { return *segments.back(); }
    Result<std::vector<LogPosition>> append(std::span<const LogEntry> entries, std::span<const uint64_t> offsets = {});

    Status recover(RecoveryReport& report);
    Status load(Segment& segment, bool scan, RecoveryReport& report, std::vector<PartitionBase>& table_out);
    /// Opens a file's block map, or rebuilds it.
    Status load_map(Segment& segment, BlockMap::Entries entries);
    /// Writes the map of a file that no longer changes, so that its entries can leave memory. A failure is only logged.
    void store_map(Segment& segment);
    Status begin_segment(bool from_reserve = false);
    Status roll(bool full);
    /// Lists `segments` and `archives` (journal/inventory.h).
    Status save_inventory();
    /// Makes the first `count` loose blocks readable.
    void publish(size_t count);
    Status close_segment(bool full);
    Status sync_now();
    Status shorten_to(uint64_t bytes);
    Status make_room(uint64_t bytes);
    void drop_spares();
    Status shut_down();

    // segment_log_reserve.cpp, on the appending thread
    static constexpr std::string_view RESERVE_FILE = "spare-reserve";
    [[nodiscard]] uint64_t reserve_bytes() const { return std::min(config.reserve_bytes, config.segment_bytes); }
    /// The open segment is the former reserve, and there is no new one yet.
    [[nodiscard]] bool is_using_reserve() const {
        return !has_reserve && segments.back()->allocated_bytes == reserve_bytes();
    }
    /// Does nothing while space is short.
    void allocate_reserve();
    /// False if the file of an earlier run has another size.
    [[nodiscard]] bool adopt_reserve();
    Status roll_into_reserve();
    /// Erases the end of the open segment without freeing its blocks.
    Status zero_from(uint64_t position);

    // segment_log_read.cpp, under the lock
    /// Calls `visit` for the files that reads use, oldest first, until it returns false.
    void each_file(const std::function<bool(const std::shared_ptr<Segment>&)>& visit) const;
    /// The partition's next pages from `offset` on: enough for `limit_bytes` of bodies, or `count_max` of them.
    [[nodiscard]] std::vector<PageRead> pages(PartitionId partition,
                                              uint64_t offset,
                                              uint64_t limit_bytes,
                                              size_t count_max) const;
    [[nodiscard]] uint64_t start_of(PartitionId partition) const {
        return partition < starts.size() ? starts[partition] : 0;
    }

    // segment_log_archive.cpp
    Status load_archives(const std::vector<std::string>& names, RecoveryReport& report);
    /// Archives can outlast quarantined segments: new blocks must not reuse their offsets.
    void continue_after_archives();
    Status write_manifest(const std::vector<uint64_t>& offsets);
    /// Replaces consecutive archives, or the oldest unarchived segments, by one archive of their live blocks.
    Status archive(const SegmentList& inputs, const Reclaim& plan);
    Result<std::shared_ptr<Segment>> write_archive(const SegmentList& inputs, std::span<const uint64_t> live_from);
};

}  // namespace belfry::journal
