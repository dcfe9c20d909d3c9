#include "store/kv/prefetch.h"

#include <doctest/doctest.h>

namespace belfry::prefetch_test {
namespace {

struct Origin {
    Status touch(size_t item) {
        kv::MissHandler::notify();
        ++touches[item];
        return {};
    }
    [[nodiscard]] ptrdiff_t touched(int times) const { return std::count(touches.begin(), touches.end(), times); }

    std::vector<std::atomic<int>> touches = std::vector<std::atomic<int>>(1'000);
};

TEST_CASE("a prefetcher loads nothing before a miss, and then each item once in growing windows") {
    Origin origin;
    kv::Prefetcher prefetcher(origin.touches.size(), std::bind_front(&Origin::touch, &origin));
    CHECK(origin.touched(1) == 0);
    size_t misses = 0;
    for (size_t item = 0; item < origin.touches.size(); ++item) {
        prefetcher.at(item);
        if (origin.touches[item] > 0) continue;
        kv::MissHandler::notify();
        if (++misses == 1) CHECK(origin.touched(1) <= ptrdiff_t{kv::Prefetcher::FIRST_WINDOW});
    }
    CHECK(misses <= 6);
    CHECK(origin.touched(1) + origin.touched(0) == 1'000);
    CHECK(origin.touched(0) <= 6);
}

TEST_CASE("a read has time left only within a deadline that has not passed") {
    CHECK_FALSE(kv::ReadDeadline::has_time_left());
    bool has_passed = false;
    const kv::ReadDeadline deadline([&] { return has_passed ? Status(Error(Code::timeout, "late")) : Status(); });
    std::atomic<size_t> in_time = 0;
    kv::fetch_concurrently(0, 50, [&](size_t) {
        in_time += kv::ReadDeadline::has_time_left() ? 1 : 0;
        return Status();
    });
    CHECK(in_time == 50);
    has_passed = true;
    CHECK_FALSE(kv::ReadDeadline::has_time_left());
}

}  // namespace
}  // namespace belfry::prefetch_test
