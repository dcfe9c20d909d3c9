#pragma once

#include "base/file.h"
#include "base/periodic.h"
#include "kafka/broker.h"

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>

namespace belfry::kafka {

/// Keeps of compacted topics (cleanup.policy=compact) only the newest record of each key. What is new in a partition stays in
/// the log until it is written, together with what was compacted before, into a file of its own (kafka/compacted_file). A
/// crash leaves the file before or the one after, and the log has what is not in it. Each node of a cluster compacts by itself.
class Compactor {
  public:
    struct Parts {
        Broker& broker;         // outlives this
        FileSystem& files;      // outlives this
        std::string directory;  // of the log
        /// What was compacted stays in the log so long, because a start learns from it what producers have sent lately.
        int64_t log_kept_ms = 300'000;
        OnCorruption on_corruption = OnCorruption::skip;
        // The limits at which the server rejects all writes, as in `queue::QueueConfig`.
        double disk_full_ratio = 1;
        uint64_t disk_reserve_bytes = 0;
    };
    /// Gives partitions the files that they have.
    [[nodiscard]] static Result<std::unique_ptr<Compactor>> open(Parts parts);
    ~Compactor();
    Compactor(const Compactor&) = delete;
    Compactor& operator=(const Compactor&) = delete;

    /// From now on does it by itself, on a thread of its own, when enough of a partition is new.
    void start();
    /// Compacts what is due now; `all`: whatever is new at all. Tests.
    [[nodiscard]] Status run_once(bool all);
    /// Why the latest background pass failed; empty if it succeeded.
    [[nodiscard]] std::string last_error() const;

    /// Distinct keys of one pass, 50 bytes each; the next pass does the rest.
    size_t keys_max = 1'000'000;

  private:
    explicit Compactor(Parts parts)
        : broker_(parts.broker),
          files_(parts.files),
          directory_(std::move(parts.directory)),
          log_kept_ms_(parts.log_kept_ms),
          on_corruption_(parts.on_corruption),
          disk_full_ratio_(parts.disk_full_ratio),
          disk_reserve_bytes_(parts.disk_reserve_bytes) {}
    /// A compaction that did not fit on the disk.
    struct Backoff {
        uint64_t room_bytes = 0;
        int64_t until_ms = 0;  // monotonic
    };

    [[nodiscard]] std::string path_of(PartitionKey key) const;
    [[nodiscard]] Status load(PartitionKey key, CompactedPlace& place) const;
    /// Lists the files of `places_` (journal/inventory.h).
    [[nodiscard]] Status save_inventory() const;
    /// Saves the inventory if it is outdated, then deletes the files of `obsolete_`. Once per pass, because the inventory lists all files.
    [[nodiscard]] Status settle_files();
    /// Frees what lies below the start offset: uncompacted records, and the compacted file if all of it does.
    void drop_deleted_records(const Topic& topic, uint32_t number);
    /// Nothing of it leaves the log before it is compacted.
    [[nodiscard]] Status keep(const Topic& topic);
    [[nodiscard]] Status look_at(const Topic& topic, uint32_t number, bool all);
    /// How large the partition's new file may get. Fails if that was recently not enough.
    [[nodiscard]] Result<uint64_t> room_for(PartitionKey key);
    [[nodiscard]] Status compact(const Topic& topic, PartitionKey key, Partition& partition, uint64_t to);
    /// INT64_MAX if the file has none. Reads the file once after a start.
    [[nodiscard]] Result<int64_t> oldest_tombstone_ms(PartitionKey key, const CompactedFile& file);
    /// Of a topic that is not compacted any more: what was goes when all of it is too old.
    void expire(const Topic& topic, uint32_t number);
    void drop_removed();

    Broker& broker_;
    FileSystem& files_;
    const std::string directory_;
    const int64_t log_kept_ms_;
    const OnCorruption on_corruption_;
    const double disk_full_ratio_;
    const uint64_t disk_reserve_bytes_;
    std::mutex mutex_;                                                // one pass at a time; guards the next six
    std::map<PartitionKey, std::shared_ptr<CompactedPlace>> places_;  // those that have had a keeper or a file
    std::set<PartitionKey> deduplicated_;  // their file was written by `compact` since the start
    std::map<PartitionKey, int64_t> oldest_tombstone_ms_;
    std::set<PartitionKey> obsolete_;  // their file is no longer in `places_`, but still on disk
    bool has_unlisted_files_ = true;
    std::map<PartitionKey, Backoff> backoffs_;
    mutable std::mutex error_mutex_;  // guards `last_error_`
    std::string last_error_;
    std::atomic<bool> stopping_{false};
    std::optional<Periodic> passes_;
};

}  // namespace belfry::kafka
