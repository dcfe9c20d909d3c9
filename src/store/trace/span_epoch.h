#pragma once

#include "store/trace/seen_counts.h"
#include "store/trace/span_rows.h"

#include <atomic>
#include <cstdint>
#include <limits>
#include <map>
#include <mutex>
#include <shared_mutex>
#include <string>

namespace belfry::store {

/// The spans since the last seal, by tenant. One thread adds, any reads; a seal ends it, and it never changes again.
struct SpanEpoch {
    mutable std::shared_mutex mutex;  // guards tenants
    std::map<std::string, SpanRows, std::less<>> tenants;
    std::atomic<uint64_t> spans{0};
    std::atomic<uint64_t> memory_bytes{0};
    std::atomic<int64_t> newest_ns{std::numeric_limits<int64_t>::min()};
    std::atomic<int64_t> oldest_ns{std::numeric_limits<int64_t>::max()};

    /// The names in a tenant's first `spans` spans. Queries extend it, so that each span is counted once.
    struct Counted {
        size_t spans = 0;
        SeenCounts names;
    };
    mutable std::mutex counted_mutex;  // guards counted; taken before mutex
    mutable std::map<std::string, Counted, std::less<>> counted;
};

}  // namespace belfry::store
