#pragma once

#include "ingest/metric/dictionary_tables.h"

#include <memory_resource>
#include <shared_mutex>

namespace belfry::ingest {

/// The series that have passed validation, by a hash of their wire bytes. Entries are never removed, so their labels stay valid
/// as long as the cache.
class ValidSeriesCache {
  public:
    struct Entry {
        Hash128 key;
        model::LabelsView labels;
        uint64_t hash = 0;
    };
    explicit ValidSeriesCache(int64_t now_ms) : created_ms_(now_ms) {}

    /// Shared for `find`, exclusive for `add`.
    [[nodiscard]] std::shared_mutex& mutex() const { return mutex_; }
    /// Null if it is unknown. Senders repeat the order of their series, so the entry after `previous` is tried first.
    [[nodiscard]] const Entry* find(Hash128 key, const Entry* previous) const {
        if (previous != nullptr && previous != &entries_.back() && previous[1].key == key) return previous + 1;
        const uint32_t index = by_key_.find(key.low, [&](uint32_t at) { return entries_[at].key == key; });
        return index == FlatTable::NONE ? nullptr : &entries_[index];
    }
    /// Copies the labels. A full cache ignores it.
    void add(const Entry& entry) {
        if (bytes_ >= BYTES_MAX || find(entry.key, nullptr) != nullptr) return;
        const std::string_view labels = entry.labels.bytes();
        char* const copy = static_cast<char*>(arena_.allocate(labels.size(), 1));
        by_key_.insert(entry.key.low, static_cast<uint32_t>(entries_.size()));
        entries_.push_back({entry.key, model::LabelsView({copy, labels.copy(copy, labels.size())}), entry.hash});
        bytes_ += labels.size() + ENTRY_BYTES;
    }
    /// Time for an empty cache, which forgets the series that have ended. A full one keeps serving its share until then.
    [[nodiscard]] bool is_expired(int64_t now_ms) const { return now_ms - created_ms_ >= LIFETIME_MS; }

  private:
    static constexpr uint64_t BYTES_MAX = 256ULL << 20;
    static constexpr uint64_t ENTRY_BYTES = 96;
    static constexpr int64_t LIFETIME_MS = 3'600'000;

    const int64_t created_ms_;
    mutable std::shared_mutex mutex_;  // guards what follows
    std::pmr::monotonic_buffer_resource arena_;
    std::vector<Entry> entries_;
    FlatTable by_key_;
    uint64_t bytes_ = 0;
};

}  // namespace belfry::ingest
