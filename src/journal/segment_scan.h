#pragma once

#include "base/file.h"
#include "journal/block_map.h"
#include "journal/format.h"

namespace belfry::journal {

/// A block that is not committed, with what a commit publishes and what a cut puts back.
struct LooseBlock {
    BlockPlace place;
    int64_t newest_before_ms = 0;
    PartitionId partition = 0;
    uint32_t term_before = 0;
    bool is_filler = false;
    bool declares = false;

    LooseBlock(const BlockHeader& block, uint64_t at, int64_t newest_ms, uint32_t term)
        : place(BlockPlace::of(block, at)),
          newest_before_ms(newest_ms),
          partition(block.partition),
          term_before(term),
          is_filler((block.flags & LogEntry::FILLER) != 0),
          declares((block.flags & LogEntry::DECLARES) != 0) {}
};

/// What a scan of a segment found.
struct SegmentScan {
    SegmentIndex index;
    BlockMap map;                      // without the loose blocks
    std::vector<PartitionBase> table;  // partitions at its end
    uint64_t blocks = 0;
    uint32_t last_term = 0;
    std::vector<LooseBlock> loose;
    uint64_t torn_bytes = 0;  // behind used_bytes: remains of a write that was never acknowledged
};

/// Reads a segment from its header to the last good block and judges what is bad on the way (format.h, `unsynced`): a torn
/// tail ends the scan, damage to acknowledged blocks becomes a hole, behind which the scan goes on. After a hole every
/// partition that shows no later block skips ahead by as many offsets as the hole could have held, so that none is given twice.
/// Blocks from index `loose_from` on are listed as not committed.
[[nodiscard]] Result<SegmentScan> scan_segment(const File& file,
                                               const SegmentHeader& header,
                                               uint64_t loose_from = UINT64_MAX);

}  // namespace belfry::journal
