#pragma once

#include "kafka/partition.h"

#include <functional>

namespace belfry::kafka {

struct ReadRecords {
    uint64_t from = 0;            // the first offset wanted
    uint64_t to = UINT64_MAX;     // behind the last one
    bool only_committed = true;   // without open and cancelled transactions
    int64_t from_ms = INT64_MIN;  // without records that have an earlier timestamp
};

/// Calls `visit` for each record of a partition until it returns false; gives the offset to go on from. Batches that
/// cannot be decoded are skipped, counted and logged.
[[nodiscard]] Result<uint64_t> read_records(const Partition& partition,
                                            const ReadRecords& wanted,
                                            const std::function<bool(const BatchRecord&)>& visit);

struct FoundTime {
    uint64_t offset = 0;             // without a match: where the readable records end
    std::optional<int64_t> time_ms;  // nothing: there is no match
};
/// The first readable record whose timestamp is `time_ms` or later.
[[nodiscard]] Result<FoundTime> find_time(const Partition& partition, int64_t time_ms, bool only_committed);
/// The first readable record with the largest timestamp.
[[nodiscard]] Result<FoundTime> find_max_time(const Partition& partition, bool only_committed);

}  // namespace belfry::kafka
