#include "shard/deletion_fence.h"

#include <doctest/doctest.h>

namespace belfry::shard {

TEST_CASE("only a deletion that covers it and was applied after its request supersedes a deletion") {
    DeletionFence fence;
    fence.add({.selector = 1, .from = 10, .to = 20, .offset = 3}, 5);
    CHECK(fence.is_superseded({1, 10, 20, 5}));
    CHECK(fence.is_superseded({1, 11, 19, 0}));
    CHECK_FALSE(fence.is_superseded({1, 10, 20, 6}));
    CHECK_FALSE(fence.is_superseded({2, 10, 20, 5}));
    CHECK_FALSE(fence.is_superseded({1, 9, 20, 5}));
    CHECK_FALSE(fence.is_superseded({1, 10, 21, 5}));
    for (int64_t offset = 6; offset < 2'000; ++offset)
        fence.add({}, offset);
    CHECK(fence.applied.size() == DeletionFence::MARKS_MAX);
}

}  // namespace belfry::shard
