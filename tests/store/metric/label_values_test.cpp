#include "store/metric/metric_store.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <random>
#include <set>

using namespace belfry;

namespace {

constexpr int64_t NOW_MS = 1'790'000'000'000;
constexpr int64_t DAY_MS = 86'400'000;
constexpr int64_t SPAN_MS = 1'000;

struct Series {
    std::string host;
    model::Labels labels;
    std::vector<int64_t> times_ms;
};

/// Hosts with 1 to 30 series. Their names share long prefixes, are prefixes of each other, and have zero and non-ASCII bytes.
std::vector<Series> random_series(std::mt19937_64& random, const std::string& prefix) {
    const std::string parts[] = {"a", "b", "\u00e9", std::string(1, '\0'), "-eight-bytes", "7"};
    std::set<std::string> hosts;
    while (hosts.size() < 120) {
        std::string host = prefix;
        for (uint64_t i = 1 + random() % 4; i > 0; --i)
            host += parts[random() % std::size(parts)];
        hosts.insert(host);
    }
    std::vector<Series> out;
    for (const std::string& host : hosts)
        for (uint64_t i = random() % 8 == 0 ? 30 : 1 + random() % 3; i > 0; --i)
            out.push_back({host,
                           {{"__name__", fmt::format("m{}", i)}, {"dc", std::to_string(random() % 5)}, {"host", host}},
                           {}});
    std::shuffle(out.begin(), out.end(), random);
    return out;
}

/// Gives each series at most one sample, some of them out of order. A deleted series never gets one again.
model::MetricBatch random_batch(std::mt19937_64& random, std::vector<Series>& all, bool without_deleted) {
    model::MetricBatch batch;
    batch.series_day = static_cast<int32_t>(NOW_MS / DAY_MS);
    for (size_t i = 0; i < all.size(); ++i) {
        if (random() % 3 != 0 || (without_deleted && all[i].labels.get("dc") == "0")) continue;
        const int64_t time_ms = NOW_MS - static_cast<int64_t>(random() % SPAN_MS);
        batch.add_series(i + 1, all[i].labels.bytes());
        batch.ids.push_back(i + 1);
        batch.time_index.push_back(static_cast<uint32_t>(batch.times_ms.size()));
        batch.times_ms.push_back(time_ms);
        batch.values.push_back(1);
        all[i].times_ms.push_back(time_ms);
    }
    return batch;
}

std::vector<std::string> hosts_in(const std::vector<Series>& all, model::TimeRange range) {
    std::set<std::string> out;
    for (const Series& series : all)
        for (const int64_t time_ms : series.times_ms)
            if (time_ms >= range.from_ms && time_ms < range.to_ms) out.insert(series.host);
    return {out.begin(), out.end()};
}

}  // namespace

TEST_CASE("label values are those of the series with a sample in the range, wherever the samples are stored") {
    for (uint64_t seed = 1; seed <= 4; ++seed) {
        CAPTURE(seed);
        std::mt19937_64 random(seed);
        const tests::TempDir dir;
        ManualClock clock(NOW_MS);
        const auto store = store::MetricStore::open(real_file_system(), clock, {dir.path(), {}, {}}).value();
        std::vector<Series> all = random_series(random, seed % 2 == 0 ? "host_" : "");
        const std::vector<model::Matchers> any_host = {
            {model::Matcher::make(model::Matcher::Op::regex, "host", ".+").value()}};
        // The head knows only the first and last timestamp of a series, so it may list one that has a gap around the range.
        const auto check = [&](bool is_exact) {
            for (int i = 0; i < 25; ++i) {
                const int64_t from_ms = NOW_MS - SPAN_MS - 50 + static_cast<int64_t>(random() % (SPAN_MS + 100));
                const model::TimeRange range{
                    from_ms, from_ms + 1 + static_cast<int64_t>(random() % (i % 2 == 0 ? 30 : SPAN_MS))};
                store::MetricScope scope{.tenant = "default", .range = range, .selectors = {}};
                const std::vector<std::string> found = store->label_values(scope, "host").value();
                const std::vector<std::string> expected = hosts_in(all, range);
                REQUIRE(std::ranges::adjacent_find(found, std::greater_equal<>()) == found.end());
                REQUIRE((is_exact ? found == expected : std::ranges::includes(found, expected)));
                scope.selectors = any_host;  // looks at each series
                REQUIRE(store->label_values(scope, "host").value() == found);
            }
        };
        uint64_t offset = 0;
        for (int round = 0; round < 4; ++round) {
            CAPTURE(round);
            REQUIRE(store->apply(random_batch(random, all, round > 2), offset++).ok());
            check(true);
            REQUIRE(store->seal().ok());
            check(true);
            for (int i = 0; i < 2; ++i)
                REQUIRE(store->apply(random_batch(random, all, round > 2), offset++).ok());
            check(false);
            REQUIRE(store->compact().ok());
            check(true);
            if (round != 2) continue;
            model::MetricBatch deletion;
            deletion.deletions.push_back(
                {"default", {model::Matcher::make(model::Matcher::Op::equal, "dc", "0").value()}});
            REQUIRE(store->apply(deletion, offset++).ok());
            for (Series& series : all)
                if (series.labels.get("dc") == "0") series.times_ms.clear();
            check(true);
        }
    }
}
