#pragma once

#include "base/hash.h"

#include <cstdint>
#include <vector>

namespace belfry::model {

/// The log lines of one write that are always retried together, such as a Fluent chunk. A shard deduplicates each group.
struct RetryGroups {
    std::vector<Hash128> keys;
    std::vector<uint32_t> of_line;  // indexes into `keys`; empty unless there are several
};

}  // namespace belfry::model
