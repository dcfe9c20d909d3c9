#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

namespace belfry::shard {

/// What a deletion removes, and a position in its shard's partition.
struct DeletionMark {
    uint64_t selector = 0;  // a hash of everything but the time range
    int64_t from = 0;
    int64_t to = 0;
    int64_t offset = 0;
};

/// Recognizes a deletion that its retry has overtaken, as when its node was paused or partitioned. It would remove what was written
/// after the retry. Skipping it is safe, because the retry has removed everything that was acknowledged before its request.
struct DeletionFence {
    static constexpr size_t MARKS_MAX = 1'000;

    /// The offset of `requested` is the end of the partition at the time of the request.
    [[nodiscard]] bool is_superseded(const DeletionMark& requested) const {
        return std::ranges::any_of(applied, [&](const DeletionMark& other) {
            return other.offset >= requested.offset && other.selector == requested.selector &&
                   other.from <= requested.from && other.to >= requested.to;
        });
    }

    void add(DeletionMark mark, int64_t record_offset) {
        if (applied.size() >= MARKS_MAX) applied.erase(applied.begin());
        mark.offset = record_offset;
        applied.push_back(mark);
    }

    std::vector<DeletionMark> applied;  // oldest first
};

void fields(auto& wire, DeletionMark& v) {
    wire(v.selector, v.from, v.to, v.offset);
}

}  // namespace belfry::shard
