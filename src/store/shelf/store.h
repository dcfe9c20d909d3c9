#pragma once

#include "base/result.h"
#include "model/data_changes.h"
#include "store/shelf/disk_budget.h"
#include "store/shelf/manifest.h"
#include "store/shelf/read_context.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace belfry::kv {
class CachedFile;
class Origin;
}  // namespace belfry::kv

namespace belfry::store {

/// Housekeeping that fails and is tried again, after pauses that grow.
struct StoreTrouble {
    std::string work;  // "seal", "fold", "rewrite", "retention", "repair"
    std::string error;
    uint64_t attempts = 0;
    int64_t since_ms = 0;  // monotonic
};

/// A flush or a compaction that has made no progress for a minute or more.
struct StoreStall {
    bool is_flush = false;
    int64_t duration_ms = 0;
};

/// What can be said of every store.
struct StoreStatus {
    uint64_t covered_offset = 0;
    uint64_t applied_offset = 0;
    uint64_t disk_bytes = 0;
    double bytes_per_day = 0;           // growth, from the parts of the newest days; 0 when unknown
    int64_t oldest_ms = 0;              // of all items; 0 when there are none
    uint64_t files_past_retention = 0;  // removed since start
    uint64_t bytes_past_size = 0;       // removed since start because the files took too much
    uint64_t quarantined_files = 0;
    uint64_t corrupt_reads = 0;              // since start
    uint64_t corrupt_blocks = 0;             // known, in `corrupt_files`
    std::vector<std::string> corrupt_files;  // still in use
    uint64_t unrepairable_files = 0;         // of those, the ones that parity has failed to repair
    std::string work;                        // "" or what housekeeping is doing: "fold 2026-11-22"
    double work_done_ratio = 0;
    std::vector<StoreTrouble> troubles;
    std::optional<StoreStall> stall;
    std::vector<FileEntry> files;
};

/// Fills in what follows from `files`: bytes, growth, the oldest time.
void sum_up_files(StoreStatus& status, int32_t today);

/// Named moments of a store's work. A test's hook may end the process there.
using CrashPoint = std::function<void(std::string_view)>;

/// What the program asks of every store, whatever it keeps: a view of one topic of the log. What is applied and how it is
/// read is each store's own. `Lifecycle` implements all of this but `store_status`. Any thread.
class Store {
  public:
    virtual ~Store() = default;

    /// One past the newest record that was applied.
    [[nodiscard]] virtual uint64_t applied_offset() const = 0;
    /// All records below are durable here; replay starts at this one.
    [[nodiscard]] virtual uint64_t covered_offset() const = 0;
    /// What reads can see differently than at the revision `known`, up to the applied offset.
    [[nodiscard]] virtual model::DataChanges changes_since(const model::Revision& /*known*/) const { return {}; }

    /// Seals, folds and removes what is due. Call every second or so; mostly returns at once. What fails holds up nothing
    /// else and has a pause of its own that grows; gives the first error of this call.
    [[nodiscard]] virtual Status maintain() = 0;
    /// Makes all that was applied durable in files.
    [[nodiscard]] virtual Status seal() = 0;
    /// Seals, and brings all files into their final form.
    [[nodiscard]] virtual Status compact() = 0;
    /// Makes in `directory` (empty, on the same disk) a store that holds all that was applied, or without `with_head` all that
    /// is in files. Its files are hard links to this one's, which are never written to.
    [[nodiscard]] virtual Status snapshot(const std::string& directory, bool with_head) = 0;
    /// Verifies every file and leaves the corrupt ones to `maintain`. `throttle` is called before each read and may sleep.
    [[nodiscard]] virtual Status scrub(const std::function<void(uint64_t bytes)>& throttle) = 0;
    /// Records that the store lacks WAL records that cannot be replayed, so that queries of earlier times return a warning.
    [[nodiscard]] virtual Status record_gap() = 0;
    /// Permanently cancels compaction, scrubbing and further `maintain` work. `seal` and `snapshot` still work.
    virtual void stop() = 0;

    /// With an origin, the compacted files on the local disk are a cache. Without one, there are none.
    [[nodiscard]] virtual std::vector<std::shared_ptr<const kv::CachedFile>> cached_files() const = 0;
    /// Reduces one of them, which the origin must have, to its stub. The space is free once the running reads have ended. False
    /// if the file is gone or a compaction is running.
    [[nodiscard]] virtual Result<bool> evict_file(const kv::CachedFile& file) = 0;
    /// Opens the placeholders of the origin that may have data at or after this time. Every operation that can return an error does
    /// this itself.
    [[nodiscard]] virtual Status open_deferred(int64_t from_ms) const = 0;
    /// For a store that gets only a share of the new data, or none: retention counts back from the clock, not from its newest item.
    virtual void use_clock_for_retention() = 0;
    /// Routine compaction leaves `reserve_bytes` free. A full disk admits no new items, so retention then counts back from the
    /// clock, and a rewrite that deletes data needs space only for its output.
    virtual void set_disk_pressure(uint64_t /*reserve_bytes*/, bool /*is_full*/) {}
    /// Deletes the compacted files that end before this time, regardless of the retention.
    [[nodiscard]] virtual Status remove_parts_before(int64_t time_ms) = 0;
    /// Keeps files small in relation to the budget of all stores, so that eviction can delete a little at a time. 0: none.
    virtual void set_disk_budget(uint64_t /*bytes*/) {}
    [[nodiscard]] virtual StoreFiles stored_files() const { return {}; }
    /// Deletes files that `plan_eviction` chose. Does nothing if a compaction has replaced one of them meanwhile.
    [[nodiscard]] virtual Status evict_parts(const std::set<std::string>& /*names*/) { return {}; }

    [[nodiscard]] virtual StoreStatus store_status() const = 0;
};

}  // namespace belfry::store
