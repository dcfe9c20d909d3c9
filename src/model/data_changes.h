#pragma once

#include "model/sample.h"

#include <cstdint>
#include <vector>

namespace belfry::model {

struct StoreRevision {
    uint64_t store_id = 0;  // random, and new whenever the store is opened
    uint64_t number = 0;
};

/// The state of a data source: one entry for each of its stores.
using Revision = std::vector<StoreRevision>;

/// The timestamps at which data was written, deleted or expired since an earlier revision.
struct DataChanges {
    Revision revision;              // the current one; empty if the source does not track its changes
    std::vector<TimeRange> ranges;  // may cover more than what changed
};

}  // namespace belfry::model
