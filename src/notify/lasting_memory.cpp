#include "notify/lasting_memory.h"

namespace belfry::notify {

std::string LastingMemory::recall(const std::string& key) const {
    const std::lock_guard lock(mutex_);
    const auto found = values_.find(key);
    return found == values_.end() ? "" : found->second;
}

void LastingMemory::keep(const std::string& key, std::string value) {
    const std::lock_guard lock(mutex_);
    if (value.empty()) {
        if (values_.erase(key) > 0) dirty_.insert(key);
        return;
    }
    if (values_.size() >= ENTRIES_MAX && !values_.contains(key)) return;
    std::string& kept = values_[key];
    if (kept == value) return;
    kept = std::move(value);
    dirty_.insert(key);
}

model::Dimensions LastingMemory::with_prefix(const std::string& prefix) const {
    const std::lock_guard lock(mutex_);
    model::Dimensions out;
    for (auto at = values_.lower_bound(prefix); at != values_.end() && at->first.starts_with(prefix); ++at)
        out.emplace_back(*at);
    return out;
}

void LastingMemory::restore(const std::vector<StateRow>& rows) {
    const std::lock_guard lock(mutex_);
    for (const StateRow& row : rows)
        values_[row.key] = row.json;
}

void LastingMemory::take(StoreBatch& batch) {
    const std::lock_guard lock(mutex_);
    for (const std::string& key : std::exchange(dirty_, {})) {
        const auto found = values_.find(key);
        batch.memory.push_back({.key = key, .json = found == values_.end() ? "" : found->second});
    }
}

void LastingMemory::put_back(const std::vector<StateRow>& rows) {
    const std::lock_guard lock(mutex_);
    for (const StateRow& row : rows)
        dirty_.insert(row.key);
}

}  // namespace belfry::notify
