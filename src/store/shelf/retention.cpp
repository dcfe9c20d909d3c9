#include "store/shelf/retention.h"

namespace belfry::store {

int64_t kept_now_ms(const Clock& clock, const std::vector<FileEntry>& files, int64_t newest_ms) {
    for (const FileEntry& file : files)
        if (file.items > 0) newest_ms = std::max(newest_ms, file.max_ms);
    const int64_t now_ms = clock.settled_ms();
    return newest_ms == std::numeric_limits<int64_t>::min() ? now_ms : std::min(now_ms, newest_ms);
}

void sort_for_eviction(std::vector<const FileEntry*>& files, RetentionLimits limits) {
    // Ordered by the time of the data: a rewrite gives old data a new sequence number.
    const auto age = [&](const FileEntry* file) {
        const int64_t begin_ms = limits.is_layered ? file->first_day * DAY_MS : file->min_ms;
        return std::tuple(begin_ms < limits.future_from_ms, file->first_day, limits.is_layered ? 0 : file->max_ms,
                          file->seq);
    };
    std::sort(files.begin(), files.end(), [&](const FileEntry* a, const FileEntry* b) { return age(a) < age(b); });
}

ExpiredFiles expired_files(const std::vector<FileEntry>& files, RetentionLimits limits, int64_t now_ms) {
    ExpiredFiles out;
    uint64_t bytes = 0;
    std::vector<const FileEntry*> left;
    for (const FileEntry& file : files) {
        if (is_in_span(file.kind) && file.max_ms < now_ms - limits.keep_ms) {
            out.names.insert(file.name);
            continue;
        }
        bytes += file.bytes;
        if (is_in_span(file.kind)) left.push_back(&file);
    }
    out.by_time = out.names.size();
    if (limits.bytes_max == 0 || bytes <= limits.bytes_max) return out;
    sort_for_eviction(left, limits);
    for (size_t i = 0; i + 1 < left.size() && bytes - out.bytes_by_size > limits.bytes_max; ++i) {
        out.bytes_by_size += left[i]->bytes;
        out.names.insert(left[i]->name);
    }
    return out;
}

bool retention_needs_compaction(const std::vector<FileEntry>& files, RetentionLimits limits, int64_t now_ms) {
    int64_t oldest_ms = INT64_MAX;
    for (const FileEntry& file : files) {
        if (file.kind != FileKind::seal || file.items == 0) continue;
        if (file.max_ms < now_ms - limits.keep_ms) return true;
        oldest_ms = std::min(oldest_ms, file.min_ms);
    }
    const ExpiredFiles expired = expired_files(files, limits, now_ms);
    return expired.bytes_by_size > 0 && std::ranges::any_of(files, [&](const FileEntry& file) {
               return file.min_ms > oldest_ms && expired.names.contains(file.name);
           });
}

}  // namespace belfry::store
