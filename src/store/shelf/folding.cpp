#include "store/shelf/folding.h"

#include <map>

namespace belfry::store {
namespace {

/// Newer items are merged with the files of their days that have at most so many times their number.
constexpr uint64_t MERGE_RATIO = 4;
constexpr int64_t PARTS_MAX = 64;
/// Bounds the time and the free disk space that one compaction needs.
constexpr uint64_t PART_BYTES_MAX = 1ULL << 30;
/// A size limit is spread over at least so many parts, so that retention can delete a little at a time.
constexpr uint64_t PARTS_MIN = 8;
constexpr uint64_t PART_BYTES_MIN = 1ULL << 20;

}  // namespace

DaySpan days_of(int32_t day, const std::vector<FileEntry>& files, int64_t retention_ms) {
    const auto group = static_cast<int32_t>(std::max<int64_t>(1, retention_ms / DAY_MS / PARTS_MAX));
    DaySpan out;
    out.first = day - ((day % group) + group) % group;
    out.last = out.first + group - 1;
    for (const FileEntry& f : files) {
        if (!is_in_span(f.kind)) continue;
        if (f.first_day <= day && day <= f.last_day) return {f.first_day, f.last_day};
        if (f.last_day < day) out.first = std::max(out.first, f.last_day + 1);
        if (f.first_day > day) out.last = std::min(out.last, f.first_day - 1);
    }
    return out;
}

uint64_t part_bytes_max(uint64_t retention_bytes) {
    return retention_bytes == 0 ? PART_BYTES_MAX
                                : std::clamp(retention_bytes / PARTS_MIN, PART_BYTES_MIN, PART_BYTES_MAX);
}

bool fits_part(const FileEntry& file, uint64_t taken_bytes, uint64_t bytes_max) {
    return file.bytes < bytes_max && (taken_bytes + file.bytes) / 2 <= bytes_max;
}

std::set<std::string> files_to_fold(const std::vector<FileEntry>& files, bool everything, uint64_t bytes_max) {
    std::set<std::string> out;
    uint64_t sealed = 0;
    uint64_t sealed_bytes = 0;
    int64_t min_ms = INT64_MAX;
    std::map<int32_t, std::vector<const FileEntry*>> spans;
    for (const FileEntry& f : files) {
        if (is_in_span(f.kind)) spans[f.first_day].push_back(&f);
        if (f.kind != FileKind::seal || sealed_bytes >= bytes_max) continue;
        out.insert(f.name);
        sealed += f.items;
        sealed_bytes += f.bytes;
        min_ms = std::min(min_ms, f.min_ms);
    }
    for (const auto& [first_day, of_span] : spans) {
        const bool is_touched = sealed > 0 && of_span.front()->last_day >= day_of(min_ms);
        uint64_t items = sealed;
        uint64_t bytes = is_touched ? sealed_bytes : 0;
        for (auto f = of_span.rbegin(); f != of_span.rend(); ++f) {
            const bool is_cut_off = std::any_of(of_span.begin(), of_span.end(), [&](const FileEntry* full) {
                return full->bytes >= bytes_max && (*f)->max_ms < full->max_ms && full->max_ms <= min_ms;
            });
            // A rewritten part has old data and a new number. Merged with new data, it would outlive the parts between.
            if (is_cut_off) continue;
            const bool fits = is_touched && (*f)->items <= MERGE_RATIO * items;
            if (!fits_part(**f, bytes, bytes_max) || (everything ? !is_touched && of_span.size() == 1 : !fits)) break;
            out.insert((*f)->name);
            items += (*f)->items;
            bytes += (*f)->bytes;
        }
    }
    return out;
}

std::vector<std::string> parts_to_rewrite(const std::vector<FileEntry>& files,
                                          bool all,
                                          const std::function<uint64_t(int32_t last_day)>& rules_due) {
    std::vector<std::string> out;
    for (const FileEntry& file : files) {
        const uint64_t due = is_in_span(file.kind) && (all || out.empty()) ? rules_due(file.last_day) : 0;
        if (due != 0 && due != file.rules) out.push_back(file.name);
    }
    return out;
}

}  // namespace belfry::store
