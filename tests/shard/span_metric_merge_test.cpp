#include "shard/span_metric_merge.h"

#include "trend/engine.h"
#include "trend/sample_book.h"
#include "trend/span_maker.h"

#include <doctest/doctest.h>

#include <random>

namespace belfry::shard {
namespace {

struct CountingShard {
    tests::SampleBook book;
    trend::TrendEngine engine{{.fills_gaps = true}, book.taken.sink()};
};

model::SampleColumns columns_between(const std::map<int64_t, double>& samples, int64_t from_ms, int64_t to_ms) {
    model::SampleColumns out;
    for (auto at = samples.lower_bound(from_ms); at != samples.upper_bound(to_ms); ++at) {
        out.times_ms.push_back(at->first);
        out.values.push_back(at->second);
    }
    return out;
}

TEST_CASE("merged span metrics equal those of one server, although shards drop idle series on their own") {
    constexpr int64_t START_MS = 1'700'000'000'000;
    for (uint32_t seed = 1; seed <= 4; ++seed) {
        CAPTURE(seed);
        std::mt19937 random(seed);
        CountingShard whole;
        std::array<CountingShard, 4> shards;
        tests::SpanMaker spans;
        int64_t now_ms = START_MS;
        for (uint64_t trace = 1; trace <= 40; ++trace) {
            now_ms += static_cast<int64_t>(trace % 15 == 0 ? 700'000 : random() % (trace % 3 == 0 ? 500'000 : 5'000));
            spans.add({.kind = model::SpanKind::internal,
                       .duration_ns = static_cast<int64_t>(1 + random() % 4'000'000'000),
                       .trace = trace,
                       .start_ms = now_ms});
            const model::SpanBatch& batch = spans.take();
            whole.engine.apply("t", batch, now_ms);
            shards[random() % shards.size()].engine.apply("t", batch, now_ms);
        }
        now_ms += 900'000;
        whole.engine.advance(now_ms);
        std::vector<std::map<std::string, std::map<int64_t, double>>> written;
        for (CountingShard& shard : shards) {
            shard.engine.advance(now_ms);
            written.push_back(shard.book.series());
        }
        const auto all = whole.book.series();
        REQUIRE(all.size() > 20);
        for (const auto& [series, expected] : all) {
            const std::string name = series.substr(2, series.find('{') - 2);
            if (model::shard_merge_of(name) == model::ShardMerge::none) continue;
            std::map<int64_t, double> merged;
            for (int64_t from_ms = START_MS, to_ms = 0; from_ms < now_ms; from_ms = to_ms) {
                to_ms = from_ms + SPAN_METRIC_INTERVAL_MS * static_cast<int64_t>(1 + random() % 100);
                std::vector<model::SampleColumns> parts(written.size());
                for (size_t i = 0; i < parts.size(); ++i)
                    parts[i] = columns_between(written[i][series], from_ms, to_ms);
                const auto range =
                    merge_span_metric(model::shard_merge_of(name), parts, columns_between(merged, from_ms, to_ms));
                for (size_t row = 0; row < range.size(); ++row)
                    merged[range.times_ms[row]] = range.values[row];
            }
            const auto is_close = [](const auto& a, const auto& b) {
                return a.first == b.first && std::abs(a.second - b.second) < 1e-9;
            };
            CHECK_MESSAGE(std::ranges::equal(merged, expected, is_close), name);
        }
    }
}

TEST_CASE("a sample that a shard failed to write does not count its spans again") {
    const std::vector<model::SampleColumns> parts{{{0, 10'000, 20'000}, {1, 2, 3}}, {{0, 20'000}, {100, 101}}};
    CHECK(merge_span_metric(model::ShardMerge::sum, parts, {}).values == std::vector<double>{101, 102, 104});
}

TEST_CASE("an earlier result changes no increment of a merged counter") {
    const std::vector<model::SampleColumns> parts{{{0, 10'000, 20'000}, {1, 2, 3}}, {{0}, {100}}};
    const auto merged = [&](double known) {
        return merge_span_metric(model::ShardMerge::sum, parts, {{20'000}, {known}}).values;
    };
    CHECK(merged(3) == std::vector<double>{101, 102, 103});
    CHECK(merged(203) == std::vector<double>{201, 202, 203});
}

TEST_CASE("expanded records keep a counter's increase and a gauge's count, sum and extremes") {
    const model::SampleRecords records{
        {.count = 4, .sum = 16, .min = 0, .max = 8, .first = 6, .last = 4, .first_ms = 0, .last_ms = 30'000, .lost = 8},
        {.count = 1, .sum = 5, .min = 5, .max = 5, .first = 5, .last = 5, .first_ms = 40'000, .last_ms = 40'000}};
    const model::SampleColumns counter = expand_records(model::ShardMerge::sum, records);
    CHECK(counter.times_ms == std::vector<int64_t>{0, 10'000, 20'000, 30'000, 40'000});
    CHECK(counter.values == std::vector<double>{6, 8, 10, 12, 13});
    CHECK(expand_records(model::ShardMerge::max, records).values == std::vector<double>{8, 0, 4, 4, 5});
}

}  // namespace
}  // namespace belfry::shard
