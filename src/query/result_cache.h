#pragma once

#include "query/budget.h"

#include <list>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>

namespace belfry::query {

struct CachedRange;

/// The latest result of each range query (vector/cached_range.h), evicted least recently used first. Its memory is borrowed
/// from the pool of the running queries, which take it back when they need it. Any thread.
class ResultCache {
  public:
    /// `pool` may be null.
    ResultCache(uint64_t bytes_max, std::shared_ptr<MemoryPool> pool) : bytes_max_(bytes_max), pool_(std::move(pool)) {}
    ~ResultCache() { clear(); }
    ResultCache(const ResultCache&) = delete;
    ResultCache& operator=(const ResultCache&) = delete;

    [[nodiscard]] std::shared_ptr<const CachedRange> find(const std::string& key) const;
    /// One result may take a quarter of the cache.
    [[nodiscard]] bool admits(uint64_t result_bytes) const { return result_bytes <= bytes_max_ / 4; }
    /// Replaces the result for `key`. Every use of a result stores its successor.
    void put(std::string key, std::shared_ptr<const CachedRange> result, uint64_t result_bytes);
    void clear();
    [[nodiscard]] uint64_t bytes() const;

  private:
    struct Entry {
        std::string key;
        std::shared_ptr<const CachedRange> result;
        uint64_t bytes = 0;
    };
    using Entries = std::list<Entry>;
    /// Moves the entry to `evicted`, so that it is freed outside the lock.
    void evict(Entries::iterator entry, Entries& evicted);

    const uint64_t bytes_max_;
    const std::shared_ptr<MemoryPool> pool_;
    mutable std::mutex mutex_;  // guards what follows
    Entries entries_;           // oldest first
    std::unordered_map<std::string_view, Entries::iterator> by_key_;
    uint64_t bytes_ = 0;
};

/// Sets `limits.cache` according to `cache_bytes_max`, once `all_memory` is set.
void add_result_cache(BudgetLimits& limits);

}  // namespace belfry::query
