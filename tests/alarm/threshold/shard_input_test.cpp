#include "alarm/threshold/engine_driver.h"

#include <doctest/doctest.h>

namespace belfry::alarm {
namespace {

/// Sends two shards' maxima and the merged one, and returns the value of the first alarm.
double value_after_shard_samples(EngineDriver& driver, int64_t at_s) {
    for (const auto& [shard, value] : std::map<std::string, double>{{"0", 1}, {"1", 4}, {"all", 4}})
        driver.sample(at_s, "traces_spanmetrics_latency_max", value, {{"belfry_shard", shard}});
    return driver.engine.current_value(driver.seen.at(0).event.alarm.id).value_or(-1);
}

TEST_CASE("a comparison gets the merged span metric unless it names a shard") {
    const auto value = [](bool has_shards, const std::string& dimensions, std::vector<std::string> match_by) {
        EngineDriver driver({}, nullptr, has_shards);
        driver.define(
            EngineDriver::definition("sum(traces_spanmetrics_latency_max" + dimensions + ") > 2", std::move(match_by)));
        return value_after_shard_samples(driver, 1);
    };
    CHECK(value(true, "", {}) == 4);
    CHECK(value(true, "{belfry_shard=all}", {}) == 4);
    CHECK(value(true, "{belfry_shard=0}", {}) == 1);
    CHECK(value(true, "", {"belfry_shard"}) == 1);
    CHECK(value(false, "", {}) == 9);
}

TEST_CASE("one shard can fire a maximum, and a changed function selects its series again") {
    EngineDriver driver(
        {}, [](std::string_view, std::string_view) { return true; }, true);
    driver.define(EngineDriver::definition("max(traces_spanmetrics_latency_max) > 2"));
    driver.sample(1, "traces_spanmetrics_latency_max", 3, {{"belfry_shard", "0"}});
    CHECK(driver.states() == "U A@1");
    CHECK(value_after_shard_samples(driver, 2) == 4);
    driver.define(EngineDriver::definition("avg(traces_spanmetrics_latency_max) > 2"));
    CHECK(value_after_shard_samples(driver, 3) == 4);
    CHECK(driver.count(model::AlarmEvent::Kind::created) == 1);
    CHECK(driver.count(model::AlarmEvent::Kind::joined) == 0);
}

TEST_CASE("the last sample decides once its metric is complete again") {
    bool is_incomplete = true;
    EngineDriver driver(
        {}, [&](std::string_view, std::string_view) { return is_incomplete; }, true);
    driver.define(EngineDriver::definition("last(traces_spanmetrics_latency_max) > 2"));
    CHECK(value_after_shard_samples(driver, 1) == 4);
    driver.until(20);
    is_incomplete = false;
    driver.until(30);
    CHECK(driver.states() == "U A@21");
}

}  // namespace
}  // namespace belfry::alarm
