#include "journal/reclaim_policy.h"

namespace belfry::journal {

namespace {

constexpr double CHEAP_RATIO = 0.9;    // of garbage: the copy costs a tenth of what it frees
constexpr double URGENT_RATIO = 0.05;  // worth a copy on a disk that is almost full
constexpr uint64_t LIVE_PER_GARBAGE = 4;

uint64_t garbage_bytes(const FileUse& use) {
    return use.bytes - std::min(use.bytes, use.live_bytes);
}

void add(FileUse& sum, const FileUse& use) {
    sum.bytes += use.bytes;
    sum.live_bytes += use.live_bytes;
}

}  // namespace

ReclaimStep choose_step(std::span<const FileUse> archives,
                        std::span<const FileUse> segments,
                        const Reclaim& plan,
                        uint64_t segment_bytes) {
    FileUse all;
    for (size_t i = 0; i < archives.size(); ++i) {
        if (archives[i].live_bytes == 0) return {.first = i, .count = 1};
        add(all, archives[i]);
    }
    for (const FileUse& use : segments)
        add(all, use);
    // A segment of slack lets a log whose blocks expire in order go without any copy.
    const bool is_over = garbage_bytes(all) > all.live_bytes / LIVE_PER_GARBAGE + segment_bytes;

    ReclaimStep best;
    double best_ratio = is_over ? 0 : plan.urgent ? URGENT_RATIO : CHEAP_RATIO;
    const auto consider = [&](const FileUse& use, ReclaimStep step) {
        if (garbage_bytes(use) <= (is_over ? 0 : plan.slack_bytes)) return;
        const double ratio = static_cast<double>(garbage_bytes(use)) / static_cast<double>(use.bytes);
        if (ratio <= best_ratio) return;
        best_ratio = ratio;
        best = step;
    };
    for (size_t i = 0; i < archives.size(); ++i)
        consider(archives[i], {.first = i, .count = 1});
    FileUse oldest;
    size_t count = 0;  // of those that fit into one archive
    for (size_t i = 0; i < segments.size(); ++i) {
        add(oldest, segments[i]);
        if (i == 0 || oldest.live_bytes <= segment_bytes / 2) count = i + 1;
        consider(oldest, {.of_segments = true, .count = count});
    }
    if (best.count > 0) return best;

    // Merging neighbors of similar size keeps both the number of files and the copies of a block logarithmic.
    for (size_t i = 0; i + 1 < archives.size(); ++i) {
        const uint64_t older = archives[i].live_bytes;
        const uint64_t newer = archives[i + 1].live_bytes;
        if (older <= 2 * newer && older + newer <= segment_bytes / 2) return {.first = i, .count = 2};
    }
    return {};
}

}  // namespace belfry::journal
