#include "ingest/agent/node_metrics.h"

#include <doctest/doctest.h>

using namespace belfry;

TEST_CASE("host metrics are adjusted so that the Monasca API accepts every one of them") {
    const std::string long_name(300, 'x');
    const model::Labels odd{{"__name__", "node_a"},
                            {"blank", " "},
                            {"long", long_name},
                            {"mountpoint", "/mnt/a b,c=d;e"},
                            {"name", "büro"}};
    const model::Labels plain{{"__name__", "node_b"}};
    ingest::WireBatch batch;
    batch.add_series(plain.bytes());
    batch.add_sample(1'000, std::nan(""));
    batch.add_series(odd.bytes());
    batch.add_sample(2'000, 7);
    const ingest::agent::Measurements found = ingest::agent::to_measurements(batch);
    REQUIRE(found.size() == 1);
    CHECK(found[0].name == "node_a");
    CHECK(found[0].time_ms == 2'000);
    CHECK(found[0].value == 7);
    CHECK(found[0].dimensions == ingest::agent::Dimensions{{"long", long_name.substr(0, 255)},
                                                           {"mountpoint", "/mnt/a b_c_d_e"},
                                                           {"name", "büro"}});
}
