#pragma once

#include "store/shelf/manifest.h"

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

namespace belfry::store {

// What files of the head become: parts, each with the items of some days.

/// Days that share a part, inclusive.
struct DaySpan {
    int32_t first = 0;
    int32_t last = 0;
};
/// Those of a part that is there, else a group that ends where these begin. With a long retention days share parts, so that
/// there are not too many.
[[nodiscard]] DaySpan days_of(int32_t day, const std::vector<FileEntry>& files, int64_t retention_ms);

/// The size from which a part is not merged again. `retention_bytes`: the store's limit, or 0.
[[nodiscard]] uint64_t part_bytes_max(uint64_t retention_bytes);
/// Whether a compaction that has `taken_bytes` of input for a part may take this file, too.
[[nodiscard]] bool fits_part(const FileEntry& file, uint64_t taken_bytes, uint64_t bytes_max);

/// The oldest seals, up to `bytes_max`, and the newest files of each span of days as long as they are not much larger than what
/// comes in. `everything`: until each span has one file. No output gets more than twice `bytes_max`, unless one seal has more.
[[nodiscard]] std::set<std::string> files_to_fold(const std::vector<FileEntry>& files,
                                                  bool everything,
                                                  uint64_t bytes_max = UINT64_MAX);

/// The parts that were not written under the retention rules that are now due for their last day: `all`, or the first one.
[[nodiscard]] std::vector<std::string> parts_to_rewrite(const std::vector<FileEntry>& files,
                                                        bool all,
                                                        const std::function<uint64_t(int32_t last_day)>& rules_due);

}  // namespace belfry::store
