#pragma once

#include "model/data_changes.h"
#include "store/shelf/manifest.h"

#include <mutex>
#include <optional>
#include <span>

namespace belfry::store {

/// Remembers in which revision each time range of a store last changed, in bounded memory. A change is recorded after readers
/// can see it, and before it counts as applied. Any thread.
class ChangeTracker {
  public:
    ChangeTracker();

    /// Both ends are inclusive.
    void record(int64_t min_ms, int64_t max_ms);
    /// Records the files and losses that differ. Flushing changes nothing; compaction may delete or downsample.
    void record_replacement(const Manifest& before, const Manifest& after);
    /// Records what retention rules of these lengths have hidden since the previous call.
    void record_expiry(std::span<const int64_t> retentions_ms, int64_t now_ms);
    /// Everything has changed unless `known` has a revision of this store.
    [[nodiscard]] model::DataChanges since(const model::Revision& known) const;

  private:
    struct Changed {
        model::TimeRange range;
        uint64_t revision = 0;
    };
    void record_locked(int64_t min_ms, int64_t max_ms);
    void coarsen();

    const uint64_t id_;
    mutable std::mutex mutex_;  // guards what follows
    uint64_t revision_ = 0;
    std::vector<Changed> changes_;  // ascending and disjoint
    std::optional<int64_t> expired_at_ms_;
};

/// The lengths of a store's retention rules.
template <typename Rule>
[[nodiscard]] std::vector<int64_t> retentions_of(const std::vector<Rule>& rules) {
    std::vector<int64_t> out;
    out.reserve(rules.size());
    for (const Rule& rule : rules)
        out.push_back(rule.keep_ms);
    return out;
}

}  // namespace belfry::store
