#include "store/shelf/deferred_files.h"

#include "store/kv/cached_file.h"
#include "store/kv/prefetch.h"

namespace belfry::store {

// The extra day covers the spans of a trace that continues after its file's last day.
void DeferredFiles::add(const FileEntry& entry) {
    by_end_.emplace((std::max(entry.last_day, day_of(entry.max_ms)) + int64_t{2}) * DAY_MS, entry);
    end_ms_ = by_end_.begin()->first;
}

Status DeferredFiles::open_from(int64_t from_ms, size_t count_max) {
    while (count_max > 0 && end_ms_ > from_ms) {
        TRY(kv::CachedPagesOnly::check());
        const std::lock_guard lock(mutex_);
        std::vector<FileEntry> batch;
        for (const auto& [end_ms, entry] : by_end_) {
            if (end_ms <= from_ms || batch.size() == std::min(count_max, kv::Prefetcher::FIRST_WINDOW)) break;
            batch.push_back(entry);
        }
        kv::fetch_concurrently(0, batch.size(), [&](size_t i) { return download_(batch[i]); });
        for (const FileEntry& entry : batch) {
            TRY(open_(entry));
            by_end_.erase(by_end_.begin());
            end_ms_ = by_end_.empty() ? INT64_MIN : by_end_.begin()->first;
        }
        count_max -= batch.size();
    }
    return {};
}

}  // namespace belfry::store
