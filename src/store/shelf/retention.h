#pragma once

#include "base/clock.h"
#include "store/shelf/manifest.h"

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace belfry::store {

/// What retention and rules count back from: never beyond the newest item there is, so that a clock that was set ahead, or a
/// sender that has gone, removes nothing. `newest_ms`: of those that are not yet in files; INT64_MIN: there are none.
[[nodiscard]] int64_t kept_now_ms(const Clock& clock, const std::vector<FileEntry>& files, int64_t newest_ms);

struct RetentionLimits {
    /// Files whose newest item is older go.
    int64_t keep_ms = 0;
    /// When all files together take more, the oldest data is deleted until they fit, but never the newest; 0: no limit.
    uint64_t bytes_max = 0;
    /// Newer files of a span of days overwrite items of older ones. `bytes_max` then deletes them in the order in which they
    /// were written, so that no overwritten item reappears.
    bool is_layered = false;
    /// Files that begin later were written while the clock was ahead. `bytes_max` deletes them before current data.
    int64_t future_from_ms = INT64_MAX;
};
/// Nothing counts as future-dated while the clock is known to be behind.
[[nodiscard]] inline int64_t future_from_ms(const Clock& clock) {
    constexpr int64_t MARGIN_MS = 3'600'000;  // clients' clocks may be this far ahead
    return clock.behind() ? INT64_MAX : clock.now_ms() + MARGIN_MS;
}

struct ExpiredFiles {
    std::set<std::string> names;
    uint64_t by_time = 0;  // so many of them; the others go by size
    uint64_t bytes_by_size = 0;
};

/// The order in which a size limit deletes the files of one store.
void sort_for_eviction(std::vector<const FileEntry*>& files, RetentionLimits limits);
/// Files go whole, and only those that hold a span of days.
[[nodiscard]] ExpiredFiles expired_files(const std::vector<FileEntry>& files, RetentionLimits limits, int64_t now_ms);
/// Whether flushed files have data that must be deleted first: it is older than a file that exceeds the size limit, or a whole
/// file has expired.
[[nodiscard]] bool retention_needs_compaction(const std::vector<FileEntry>& files,
                                              RetentionLimits limits,
                                              int64_t now_ms);

}  // namespace belfry::store
