#pragma once

#include "store/shelf/retention.h"

#include <optional>
#include <span>

namespace belfry::store {

struct StoreFiles {
    std::vector<FileEntry> files;
    RetentionLimits limits;
};

/// For each store, the files to delete so that all stores together fit into `bytes_max`, oldest data first. Flushed files count,
/// but are evicted only once they are compacted.
[[nodiscard]] std::vector<std::set<std::string>> plan_eviction(std::span<const StoreFiles> stores, uint64_t bytes_max);

/// The growth of a store over the last week, or since its oldest data. None while the files cover less than ten minutes.
[[nodiscard]] std::optional<double> growth_bytes_per_day(const std::vector<FileEntry>& files, int64_t now_ms);

}  // namespace belfry::store
