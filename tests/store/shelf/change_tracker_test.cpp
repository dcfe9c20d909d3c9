#include "store/shelf/change_tracker.h"

#include <doctest/doctest.h>

#include <random>

using namespace belfry;

TEST_CASE("the change tracker reports every change since a revision, in bounded memory") {
    std::mt19937_64 random(3);
    store::ChangeTracker tracker;
    std::vector<model::Revision> revisions;
    std::vector<int64_t> times_ms;
    for (size_t round = 0; round < 3'000; ++round) {
        revisions.push_back(tracker.since({}).revision);
        const int64_t from_ms = static_cast<int64_t>(random() % 200'000'000) - 1'000'000;
        const int64_t to_ms = from_ms + static_cast<int64_t>(random() % 50'000);
        times_ms.push_back(round % 2 == 0 ? from_ms : to_ms);
        tracker.record(from_ms, to_ms);
        const size_t change = random() % times_ms.size();
        const std::vector<model::TimeRange> ranges = tracker.since(revisions[change]).ranges;
        REQUIRE(std::ranges::any_of(ranges, [&](model::TimeRange range) { return range.contains(times_ms[change]); }));
        REQUIRE(ranges.size() <= 512);
        REQUIRE(tracker.since(revisions.back()).ranges.size() == 1);
    }
    CHECK(store::ChangeTracker().since(revisions.back()).ranges == std::vector{model::ALL_TIMES});
}
