#include "shard/stored_samples.h"

#include "support/memory_source.h"

#include <doctest/doctest.h>

namespace belfry::shard {
namespace {

struct SelectionCounter : test::MemorySource {
    Result<std::unique_ptr<query::SeriesSet>> select(query::Context& context,
                                                     const model::Matchers& matchers,
                                                     model::TimeRange range) const override {
        ++selections;
        return MemorySource::select(context, matchers, range);
    }
    mutable int selections = 0;
};

TEST_CASE("stored samples are removed from all batches with one selection per metric") {
    SelectionCounter source;
    const model::Labels series[] = {
        {{"__name__", "m"}, {"a", "1"}}, {{"__name__", "m"}, {"a", "1"}, {"b", "1"}}, {{"__name__", "m"}}};
    source.add(series[0], 10, 1);
    source.add(series[1], 10, 1);
    source.add(series[1], 20, 1);
    std::vector<ingest::WireBatch> batches;
    for (const model::Labels& labels : series) {
        ingest::WireBatch& batch = batches.emplace_back();
        batch.add_series(labels.bytes());
        batch.add_sample(10, 1);
        batch.add_sample(20, 2);
    }
    const auto fresh = without_stored_samples(batches, source, ManualClock(0)).value();
    REQUIRE(fresh.at(0).samples.size() == 1);
    CHECK(fresh.at(0).samples[0].time_ms == 20);
    CHECK(fresh.at(1).series.empty());
    CHECK(fresh.at(2).samples.size() == 2);
    CHECK(source.selections == 1);
}

}  // namespace
}  // namespace belfry::shard
