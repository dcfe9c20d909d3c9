#include "store/shelf/deferred_files.h"

namespace belfry::store {

// The extra day covers the spans of a trace that continues after its file's last day.
void DeferredFiles::add(const FileEntry& entry) {
    by_end_.emplace((std::max(entry.last_day, day_of(entry.max_ms)) + int64_t{2}) * DAY_MS, entry);
    end_ms_ = by_end_.begin()->first;
}

Status DeferredFiles::open_from(int64_t from_ms, size_t count_max) {
    for (; count_max > 0 && end_ms_ > from_ms; --count_max) {
        const std::lock_guard lock(mutex_);
        if (end_ms_ <= from_ms) break;
        TRY(open_(by_end_.begin()->second));
        by_end_.erase(by_end_.begin());
        end_ms_ = by_end_.empty() ? INT64_MIN : by_end_.begin()->first;
    }
    return {};
}

}  // namespace belfry::store
