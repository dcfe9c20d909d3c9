#pragma once

#include <cstdint>
#include <string>

namespace belfry::shard {

/// What the consumer group stores for a shard.
struct CommittedOffset {
    int64_t offset = -1;   // negative if there is none
    std::string metadata;  // see ForwardProgress
};

}  // namespace belfry::shard
