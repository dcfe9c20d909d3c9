#pragma once

#include <atomic>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <set>
#include <shared_mutex>
#include <string>

namespace belfry::store {

/// The blobs since the last seal. One thread adds, any reads; a seal ends it, and it never changes again.
struct BlobHead {
    mutable std::shared_mutex mutex;                                               // guards the next two
    std::map<std::string, std::shared_ptr<const std::string>, std::less<>> blobs;  // id -> record
    std::set<std::string, std::less<>> traces;                                     // trace id, blob id
    std::atomic<uint64_t> count{0};
    std::atomic<uint64_t> memory_bytes{0};
    std::atomic<int64_t> newest_ms{std::numeric_limits<int64_t>::min()};
};

}  // namespace belfry::store
