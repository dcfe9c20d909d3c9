#include "store/shelf/disk_budget.h"

#include <algorithm>

namespace belfry::store {

std::vector<std::set<std::string>> plan_eviction(std::span<const StoreFiles> stores, uint64_t bytes_max) {
    std::vector<std::set<std::string>> out(stores.size());
    std::vector<std::vector<const FileEntry*>> queues(stores.size());
    std::vector<const FileEntry*> flushed;
    uint64_t bytes = 0;
    for (size_t i = 0; i < stores.size(); ++i) {
        for (const FileEntry& file : stores[i].files) {
            bytes += file.bytes;
            if (is_in_span(file.kind)) queues[i].push_back(&file);
            if (file.kind == FileKind::seal) flushed.push_back(&file);
        }
        sort_for_eviction(queues[i], stores[i].limits);
        std::ranges::reverse(queues[i]);
    }
    const auto end_ms = [&](size_t i) {
        const FileEntry& file = *queues[i].back();
        return file.min_ms >= stores[i].limits.future_from_ms ? INT64_MIN : file.max_ms;
    };
    while (bytes > bytes_max) {
        std::optional<size_t> oldest;
        for (size_t i = 0; i < stores.size(); ++i)
            if (!queues[i].empty() && (!oldest || end_ms(i) < end_ms(*oldest))) oldest = i;
        if (!oldest) break;
        uint64_t older_bytes = 0;
        for (const FileEntry* file : flushed)
            older_bytes += file->min_ms < end_ms(*oldest) ? file->bytes : 0;
        if (bytes - older_bytes <= bytes_max) break;  // older data goes first, after its compaction
        out[*oldest].insert(queues[*oldest].back()->name);
        bytes -= queues[*oldest].back()->bytes;
        queues[*oldest].pop_back();
    }
    return out;
}

std::optional<double> growth_bytes_per_day(const std::vector<FileEntry>& files, int64_t now_ms) {
    constexpr int64_t COVERED_MS_MIN = 10 * 60'000LL;
    constexpr int64_t UNFLUSHED_MS = 30 * 60'000LL;  // the newest data may still be in memory
    const int64_t week_ago_ms = now_ms - 7 * DAY_MS;
    int64_t from_ms = now_ms;
    int64_t to_ms = now_ms - UNFLUSHED_MS;
    double bytes = 0;
    for (const FileEntry& file : files) {
        if (file.items == 0 || file.kind == FileKind::series || file.min_ms > now_ms) continue;
        const int64_t begin_ms = std::max(file.min_ms, week_ago_ms);
        const int64_t end_ms = std::min(file.max_ms, now_ms);
        from_ms = std::min(from_ms, begin_ms);
        to_ms = std::max(to_ms, end_ms);
        if (end_ms >= begin_ms)
            bytes += static_cast<double>(file.bytes) * static_cast<double>(end_ms - begin_ms + 1) /
                     static_cast<double>(file.max_ms - file.min_ms + 1);
    }
    if (to_ms - from_ms < COVERED_MS_MIN) return std::nullopt;
    return bytes * DAY_MS / static_cast<double>(to_ms - from_ms);
}

}  // namespace belfry::store
