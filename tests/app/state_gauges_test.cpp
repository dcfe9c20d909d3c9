#include "app/state_gauges.h"

#include <doctest/doctest.h>

using namespace belfry;

TEST_CASE("a period without a leader is reported for ten minutes after it ends") {
    app::StateGauges gauges;
    api::StatusFacts facts;
    facts.cluster.emplace();
    const auto leaderless_at = [&](int64_t second, bool has_leader) {
        facts.cluster->has_leader = has_leader;
        gauges.show(facts, second * 1000);
        for (const CounterSample& sample : collect_counters())
            if (sample.name == "belfry_cluster_leaderless_seconds") return sample.value;
        return -1.0;
    };
    CHECK(leaderless_at(5'000, true) == 0);
    CHECK(leaderless_at(5'001, false) == 1);
    CHECK(leaderless_at(8'600, false) == 3'600);
    CHECK(leaderless_at(8'601, true) == 3'600);
    CHECK(leaderless_at(8'602, false) == 3'600);
    CHECK(leaderless_at(9'202, true) == 3'600);
    CHECK(leaderless_at(9'203, true) == 0);
}
