#include "store/shelf/change_tracker.h"

#include "base/jitter.h"

namespace belfry::store {
namespace {

constexpr size_t CHANGED_RANGES_MAX = 512;
constexpr int64_t CHANGE_GRAIN_MASK = (1 << 13) - 1;  // 8 s, so that consecutive writes share a range

}  // namespace

ChangeTracker::ChangeTracker() : id_(static_cast<uint64_t>(random_between(1, INT64_MAX))) {}

void ChangeTracker::record(int64_t min_ms, int64_t max_ms) {
    const std::lock_guard lock(mutex_);
    record_locked(min_ms, max_ms);
}

void ChangeTracker::record_locked(int64_t min_ms, int64_t max_ms) {
    if (min_ms > max_ms) return;
    const model::TimeRange range{min_ms & ~CHANGE_GRAIN_MASK, std::min(max_ms | CHANGE_GRAIN_MASK, INT64_MAX - 1) + 1};
    const auto first =
        std::ranges::partition_point(changes_, [&](const Changed& c) { return c.range.to_ms <= range.from_ms; });
    const auto end =
        std::ranges::partition_point(changes_, [&](const Changed& c) { return c.range.from_ms < range.to_ms; });
    Changed replacement[3];
    size_t count = 0;
    if (first != end && first->range.from_ms < range.from_ms)
        replacement[count++] = {{first->range.from_ms, range.from_ms}, first->revision};
    replacement[count++] = {range, ++revision_};
    if (first != end && end[-1].range.to_ms > range.to_ms)
        replacement[count++] = {{range.to_ms, end[-1].range.to_ms}, end[-1].revision};
    changes_.insert(changes_.erase(first, end), replacement, replacement + count);
    if (changes_.size() > CHANGED_RANGES_MAX) coarsen();
}

// Merges neighbors among the older three quarters. Results that are newer than those lose no precision.
void ChangeTracker::coarsen() {
    std::vector<Changed> merged = changes_;
    std::ranges::sort(merged, {}, &Changed::revision);
    const uint64_t old = merged[merged.size() * 3 / 4].revision;
    merged.clear();
    for (const Changed& change : changes_) {
        if (merged.empty() || std::max(merged.back().revision, change.revision) > old) {
            merged.push_back(change);
            continue;
        }
        merged.back().range.to_ms = change.range.to_ms;
        merged.back().revision = std::max(merged.back().revision, change.revision);
    }
    changes_ = std::move(merged);
}

void ChangeTracker::record_replacement(const Manifest& before, const Manifest& after) {
    std::unordered_set<std::string_view> kept;
    for (const FileEntry& file : after.files)
        kept.insert(file.name);
    for (const FileEntry& file : before.files)
        if (!kept.contains(file.name)) record(file.min_ms, file.max_ms);
    if (before.losses != after.losses) record(INT64_MIN, INT64_MAX);
}

void ChangeTracker::record_expiry(std::span<const int64_t> retentions_ms, int64_t now_ms) {
    const std::lock_guard lock(mutex_);
    const int64_t before_ms = std::exchange(expired_at_ms_, now_ms).value_or(now_ms);
    for (const int64_t keep_ms : retentions_ms)
        record_locked(std::min(before_ms, now_ms) - keep_ms, std::max(before_ms, now_ms) - keep_ms);
}

model::DataChanges ChangeTracker::since(const model::Revision& known) const {
    const auto own = std::ranges::find(known, id_, &model::StoreRevision::store_id);
    const std::lock_guard lock(mutex_);
    model::DataChanges out{.revision = {{id_, revision_}}};
    if (own == known.end()) {
        out.ranges = {model::ALL_TIMES};
        return out;
    }
    for (const Changed& change : changes_)
        if (change.revision > own->number) out.ranges.push_back(change.range);
    return out;
}

}  // namespace belfry::store
