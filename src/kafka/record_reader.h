#pragma once

#include "kafka/partition.h"

#include <functional>

namespace belfry::kafka {

struct ReadRecords {
    uint64_t from = 0;           // the first offset wanted
    uint64_t to = UINT64_MAX;    // behind the last one
    bool only_committed = true;  // without open and cancelled transactions
};

/// Calls `visit` for each record of a partition until it returns false; gives the offset to go on from. Batches that
/// cannot be decoded are skipped, counted and logged.
[[nodiscard]] Result<uint64_t> read_records(const Partition& partition,
                                            const ReadRecords& wanted,
                                            const std::function<bool(const BatchRecord&)>& visit);

}  // namespace belfry::kafka
