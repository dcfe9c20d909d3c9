#include "store/metric/head_epoch.h"

#include <doctest/doctest.h>

using namespace belfry;

TEST_CASE("a constant series in the head keeps its samples when it first changes") {
    for (const uint32_t run : {1U, 8U, 32U, 200U}) {
        store::HeadIndex index;
        const store::Slot slot = index.add(1, model::Labels{{"__name__", "info"}}, 0);
        store::HeadEpoch epoch({});
        std::vector<double> expected;
        for (uint32_t i = 0; i < run + 2; i++) {
            expected.push_back(i == run ? 5 : 7);
            model::MetricBatch batch;
            batch.ids.push_back(1);
            batch.times_ms.push_back(i);
            batch.time_index.push_back(0);
            batch.values.push_back(expected.back());
            REQUIRE(epoch.apply(batch, index).samples == 1);
            model::SampleColumns out;
            model::SampleColumns late;
            uint64_t bytes = 0;
            REQUIRE(epoch.read(slot, {i + 1}, {0, 1'000}, out, late, bytes).ok());
            CHECK(std::equal(out.values.begin(), out.values.end(), expected.begin(), expected.end()));
            REQUIRE(epoch.read_newest(slot, {i + 1}, {0, run}, true, out, bytes).value());
            CHECK(out.values.back() == 7);
        }
    }
}
