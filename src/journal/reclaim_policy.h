#pragma once

#include "journal/log.h"

#include <span>

namespace belfry::journal {

/// The space that the blocks of one file take.
struct FileUse {
    uint64_t bytes = 0;
    uint64_t live_bytes = 0;
};

/// The files whose live blocks go into one new archive. `count` 0: nothing is worth copying.
struct ReclaimStep {
    bool of_segments = false;  // else of archives
    size_t first = 0;
    size_t count = 0;
};

/// Chooses the next step of garbage collection. Both lists are oldest first, and segments can only be taken from the start.
/// Repeated until nothing is left to do, it keeps garbage below a quarter of the live bytes plus `segment_bytes`.
[[nodiscard]] ReclaimStep choose_step(std::span<const FileUse> archives,
                                      std::span<const FileUse> segments,
                                      const Reclaim& plan,
                                      uint64_t segment_bytes);

}  // namespace belfry::journal
