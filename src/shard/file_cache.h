#pragma once

#include "shard/bucket_origin.h"
#include "store/shelf/store.h"

#include <span>

namespace belfry::shard {

struct CacheTrim {
    uint64_t cached_bytes = 0;  // on the local disk afterwards, including stubs
    std::vector<std::string> evicted_paths;
};

/// Evicts the least recently read files that the bucket has, until the stores' compacted files fit in `bytes_max`.
[[nodiscard]] CacheTrim trim_cache(FileSystem& files,
                                   std::span<store::Store* const> stores,
                                   const BucketOrigin& origin,
                                   uint64_t bytes_max);

}  // namespace belfry::shard
