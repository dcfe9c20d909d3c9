#include "ingest/otlp/delta.h"

#include <doctest/doctest.h>

#include <map>
#include <random>

using namespace belfry;
using namespace belfry::ingest::otlp;

namespace {

Point point(uint64_t start_s, uint64_t time_s) {
    Point out;
    out.start_ns = start_s * 1'000'000'000;
    out.time_ns = time_s * 1'000'000'000;
    return out;
}

}  // namespace

TEST_CASE("a stream that two requests have at once is refused to the second, and free again afterwards") {
    ManualClock clock{1'000'000};
    DeltaStreams streams(clock, 10, 60'000);
    const Hash128 key{1, 2};
    DeltaStreams::Sum sum;
    {
        DeltaStreams::Transaction first(streams);
        CHECK(first.add_number(key, point(1, 2), 5, &sum) == DeltaVerdict::taken);
        CHECK(first.add_number(key, point(2, 3), 5, &sum) == DeltaVerdict::taken);
        CHECK(sum.number == 10);
        DeltaStreams::Transaction second(streams);
        CHECK(second.add_number(key, point(3, 4), 1, &sum) == DeltaVerdict::busy);
    }
    CHECK(streams.size() == 0);  // dropped: nothing was stored
    DeltaStreams::Transaction third(streams);
    CHECK(third.add_number(key, point(2, 3), 5, &sum) == DeltaVerdict::taken);
    CHECK(sum.number == 5);
    third.commit();
    CHECK(streams.size() == 1);
    DeltaStreams::Transaction fourth(streams);
    CHECK(fourth.add_number(key, point(2, 3), 5, &sum) == DeltaVerdict::repeated);
    CHECK(fourth.add_number(key, point(3, 4), 5, &sum) == DeltaVerdict::taken);
    CHECK(sum.number == 10);
}

TEST_CASE("delta points of several senders count once, in any order and with retries") {
    ManualClock clock{1'000'000};
    DeltaStreams streams(clock, 10, 600'000);
    std::vector<std::pair<std::string, uint64_t>> sent;
    for (uint64_t second = 900; second < 950; ++second)
        for (const char* host : {"a", "b", "c", "a"})  // a sends everything twice
            sent.emplace_back(host, second);
    std::mt19937 random(7);
    std::shuffle(sent.begin(), sent.end(), random);
    DeltaStreams::Sum last;
    for (const auto& [host, second] : sent) {
        DeltaStreams::Transaction request(streams);
        request.set_source(host);
        DeltaStreams::Sum sum;
        if (request.add_number({1, 2}, point(second, second + 1), 1, &sum) != DeltaVerdict::taken) continue;
        request.commit();
        CHECK(sum.time_ms > last.time_ms);
        last = sum;
    }
    CHECK(last.number == 150);
    CHECK(last.time_ms <= 950'150);
}

TEST_CASE("a delta point from the future does not hold up its stream, and one that may be a retry is rejected") {
    ManualClock clock{1'000'000};
    DeltaStreams streams(clock, 10, 60'000);
    DeltaStreams::Transaction request(streams);
    DeltaStreams::Sum sum;
    CHECK(request.add_number({1, 2}, point(9'000, 9'010), 1, &sum) == DeltaVerdict::taken);
    CHECK(request.add_number({1, 2}, point(990, 1'000), 5, &sum) == DeltaVerdict::taken);
    CHECK(sum.time_ms == 1'000'000);
    CHECK(sum.number == 5);
    CHECK(request.add_number({1, 2}, point(800, 810), 5, &sum) == DeltaVerdict::out_of_order);
}

TEST_CASE("a delta counter never decreases, whichever failed writes were stored or retried") {
    for (uint32_t seed = 0; seed < 200; ++seed) {
        CAPTURE(seed);
        ManualClock clock{1'000'000};
        DeltaStreams streams(clock, 10, 600'000);
        std::mt19937 random(seed);
        std::map<int64_t, double> stored;
        const auto send = [&](uint64_t number, bool fails) {
            DeltaStreams::Transaction request(streams, true);
            DeltaStreams::Sum sum;
            Distribution value;
            value.count = 20 - number;
            const Point at = point(900 + number, 901 + number);
            const bool is_number = seed % 2 == 0;
            const DeltaVerdict verdict = is_number
                                             ? request.add_number({1, 2}, at, static_cast<double>(value.count), &sum)
                                             : request.add_distribution({1, 2}, at, value, &sum);
            if (verdict == DeltaVerdict::taken && (!fails || random() % 2 == 0)) {
                if (sum.zero_ms) stored[*sum.zero_ms] = 0;
                stored[sum.time_ms] = is_number ? sum.number : static_cast<double>(sum.distribution->count);
            }
            fails ? request.commit_unconfirmed() : request.commit();
        };
        for (uint64_t number = 0; number < 10; ++number) {
            send(number, random() % 2 == 0);
            send(random() % (number + 1), random() % 2 == 0);
        }
        send(9, false);
        CHECK(stored.begin()->second == 0);
        CHECK(stored.rbegin()->second == 155);
        CHECK(std::ranges::is_sorted(stored, {}, [](const auto& sample) { return sample.second; }));
    }
}

TEST_CASE("sums of exponential histograms stay within their buckets") {
    Distribution a;
    a.exponential = true;
    a.scale = 8;
    a.count = 1;
    a.positive = {-270'000, {1}};
    Distribution b = a;
    b.positive = {260'000, {1}};
    REQUIRE(a.add(b));
    CHECK(a.positive.counts.size() <= static_cast<size_t>(BUCKETS_MAX));
    CHECK(a.scale >= 0);
    CHECK(a.count == 2);
    Distribution other;
    other.bounds = {1};
    other.bucket_counts = {0, 0};
    Distribution wider;
    wider.bounds = {1, 2};
    wider.bucket_counts = {0, 0, 0};
    CHECK(!other.add(wider));
}
