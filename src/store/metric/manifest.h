#pragma once

#include "base/result.h"
#include "model/metric_batch.h"
#include "store/shelf/manifest.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::store {

/// What is erased from files that are older than it. Folds leave it out; until a file is rewritten, readers do.
struct Tombstone {
    uint64_t below_seq = 0;  // of files it applies to
    model::MetricDeletion what;
    /// Does it concern the file?
    [[nodiscard]] bool applies_to(const FileEntry& file) const {
        return file.seq < below_seq && file.min_ms < what.range.to_ms && file.max_ms >= what.range.from_ms;
    }
    friend bool operator==(const Tombstone&, const Tombstone&) = default;
};

/// A deletion that asks for the space of all earlier deletions to be reclaimed. It selects no series, so earlier releases ignore
/// it. It reaches every node through the WAL, and its tombstone makes the cleanup resume after a restart.
[[nodiscard]] const model::MetricDeletion& cleanup_request();

/// The metric store's manifest: files and tombstones.
struct MetricManifest : Manifest {
    std::vector<Tombstone> tombstones;

    /// Erases from all files there are. One of the same series as an older one replaces it.
    void add_tombstone(const model::MetricDeletion& what);
    /// Drops tombstones that no file is older than, of those with samples in their range, and a completed cleanup request.
    void drop_spent_tombstones();
    [[nodiscard]] bool has_cleanup_request() const;

    [[nodiscard]] std::string encode() const;
    [[nodiscard]] static Result<MetricManifest> decode(std::string_view bytes);
};

}  // namespace belfry::store
