#include "query/result_cache.h"

namespace belfry::query {

std::shared_ptr<const CachedRange> ResultCache::find(const std::string& key) const {
    const std::lock_guard lock(mutex_);
    const auto found = by_key_.find(key);
    return found == by_key_.end() ? nullptr : found->second->result;
}

void ResultCache::put(std::string key, std::shared_ptr<const CachedRange> result, uint64_t result_bytes) {
    constexpr uint64_t ENTRY_BYTES = 400;
    const uint64_t entry_bytes = result_bytes + key.size() + ENTRY_BYTES;
    Entries evicted;
    const std::lock_guard lock(mutex_);
    if (const auto found = by_key_.find(key); found != by_key_.end()) evict(found->second, evicted);
    if (!admits(entry_bytes)) return;
    while (bytes_ + entry_bytes > bytes_max_)
        evict(entries_.begin(), evicted);
    if (pool_ && !pool_->take(entry_bytes)) return;
    bytes_ += entry_bytes;
    const auto entry = entries_.insert(entries_.end(), Entry{std::move(key), std::move(result), entry_bytes});
    by_key_.emplace(entry->key, entry);
}

void ResultCache::clear() {
    Entries evicted;
    const std::lock_guard lock(mutex_);
    while (!entries_.empty())
        evict(entries_.begin(), evicted);
}

uint64_t ResultCache::bytes() const {
    const std::lock_guard lock(mutex_);
    return bytes_;
}

void ResultCache::evict(Entries::iterator entry, Entries& evicted) {
    bytes_ -= entry->bytes;
    if (pool_) pool_->give_back(entry->bytes);
    by_key_.erase(entry->key);
    evicted.splice(evicted.end(), entries_, entry);
}

void add_result_cache(BudgetLimits& limits) {
    if (limits.cache_bytes_max == 0) return;
    limits.cache = std::make_shared<ResultCache>(limits.cache_bytes_max, limits.all_memory);
    if (!limits.all_memory) return;
    limits.all_memory->set_reclaim([weak = std::weak_ptr<ResultCache>(limits.cache)] {
        if (const auto cache = weak.lock()) cache->clear();
    });
}

}  // namespace belfry::query
