#pragma once

#include "base/result.h"

#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

namespace belfry::kafka {

class CompactedFile;
class Partition;

/// Caches which of a partition's last offsets hold committed records, so that consumer lag is computed without reading a
/// batch again for each group and each sample. Any thread.
class RecentRecords {
  public:
    static constexpr uint64_t OFFSETS_MAX = 100;

    /// The committed records in [from, to). `to` is the stable end, and at most `OFFSETS_MAX` after `from`.
    [[nodiscard]] Result<uint64_t> count(const Partition& partition, uint64_t from, uint64_t to);

  private:
    [[nodiscard]] Status add(const Partition& partition, uint64_t from, uint64_t to);

    std::mutex mutex_;
    std::weak_ptr<const CompactedFile> file_;  // compaction invalidates the cache
    uint64_t from_ = 0;
    uint64_t to_ = 0;
    std::vector<uint64_t> offsets_;  // of the records in [from_, to_), unsorted
};

}  // namespace belfry::kafka
