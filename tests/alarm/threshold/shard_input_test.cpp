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

TEST_CASE("a count of log lines includes those that share a sample") {
    const auto count = [](const std::string& metric) {
        EngineDriver driver({}, nullptr, false);
        driver.define(EngineDriver::definition("count(" + metric + ") > 1"));
        driver.sample(1, metric, 1, {});
        driver.sample(2, metric, 5'000, {});
        return driver.engine.current_value(driver.seen.at(0).event.alarm.id).value_or(-1);
    };
    CHECK(count("log.error") == 5'001);
    CHECK(count("requests") == 2);
}

TEST_CASE("a period waits for its merged samples, and after a longer outage the alarm keeps its state") {
    const auto states = [](int64_t outage_end_s) {
        EngineDriver driver({}, nullptr, true);
        driver.define(EngineDriver::definition("avg(traces_spanmetrics_latency_max) > 2"));
        for (int64_t time_s = 0; time_s < 700; time_s += 10) {
            driver.until(std::min<int64_t>(time_s, 100));
            driver.is_merge_behind = time_s >= 100 && time_s <= outage_end_s;
            driver.sample(driver.is_merge_behind ? outage_end_s : time_s, "traces_spanmetrics_latency_max",
                          time_s == 110 ? 60 : 1, {{"belfry_shard", "all"}}, time_s);
        }
        return driver.states();
    };
    CHECK(states(0) == "U O@91 A@151 O@211");
    CHECK(states(180) == "U O@91 A@181 O@211");
    CHECK(states(600) == "U O@91");
}

TEST_CASE("the last sample of an incomplete metric fires at once, and resolves when it is complete") {
    bool is_incomplete = true;
    EngineDriver driver(
        {}, [&](std::string_view, bool) { return is_incomplete; }, true);
    driver.define(EngineDriver::definition("last(traces_spanmetrics_latency_max) > 2"));
    CHECK(value_after_shard_samples(driver, 1) == 4);
    driver.sample(5, "traces_spanmetrics_latency_max", 1, {{"belfry_shard", "all"}});
    driver.until(20);
    is_incomplete = false;
    driver.until(30);
    CHECK(driver.states() == "U A@1 O@21");
}

TEST_CASE("late periods of merged comparisons are replayed together") {
    EngineDriver driver({}, nullptr, true);
    driver.define(EngineDriver::definition(
        "avg(traces_spanmetrics_latency_min) > 2 and avg(traces_spanmetrics_latency_max) > 2"));
    driver.is_merge_behind = true;
    for (const int64_t at_s : {1, 61})
        for (const std::string name : {"min", "max"})
            driver.sample(at_s, "traces_spanmetrics_latency_" + name, at_s == 1 ? 3 : 1, {{"belfry_shard", "all"}});
    driver.until(160);
    driver.is_merge_behind = false;
    driver.until(170);
    CHECK(driver.states() == "U A@161 O@161");
}

TEST_CASE("a late period is not combined with the present state of another metric") {
    for (const std::string function : {"avg", "last", "min"}) {
        EngineDriver driver({}, nullptr, true);
        driver.define(EngineDriver::definition("avg(traces_spanmetrics_latency_max) > 2 and " + function + "(g) < 2"));
        driver.is_merge_behind = true;
        for (const int64_t at_s : {1, 100})
            for (const std::string name : {"traces_spanmetrics_latency_max", "g"})
                driver.sample(at_s, name, at_s == 1 ? 3 : 1);
        driver.until(160);
        driver.is_merge_behind = false;
        driver.until(170);
        CHECK(driver.states() == "U O@161");
    }
}

TEST_CASE("a sum above its limit fires although its metric is incomplete") {
    EngineDriver driver(
        {}, [](std::string_view, bool) { return true; }, true);
    driver.define(EngineDriver::definition("sum(log.error, deterministic) > 10"));
    driver.sample(1, "log.error", 60);
    driver.until(300);
    CHECK(driver.states() == "O A@91");
}

TEST_CASE("a merged value is not combined with newer samples of another metric while a shard is missing") {
    bool lacks_shard = false;
    EngineDriver driver(
        {}, [&](std::string_view metric, bool is_merged) { return lacks_shard && metric != "g" && !is_merged; }, true);
    driver.define(EngineDriver::definition("last(traces_spanmetrics_latency_max) > 2 and last(g) < 2"));
    driver.sample(1, "traces_spanmetrics_latency_max", 3);
    driver.sample(1, "g", 3);
    lacks_shard = true;
    driver.sample(20, "g", 1);
    driver.until(40);
    lacks_shard = false;
    driver.until(50);
    CHECK(driver.states() == "U O@1 A@41");
}

TEST_CASE("a definition gets no delayed samples from before its start") {
    for (const std::string shard : {"all", "0"}) {
        EngineDriver driver({}, nullptr, true);
        const auto delayed = [&](int64_t at_s, int64_t time_s, double value) {
            driver.sample(at_s, "traces_spanmetrics_latency_max", value, {{"belfry_shard", shard}}, time_s);
        };
        auto definition =
            EngineDriver::definition("last(traces_spanmetrics_latency_max{belfry_shard=" + shard + "}) > 2");
        driver.define(definition);
        delayed(3, 0, 1);
        driver.until(25);
        definition.id = "d2";
        definition.labels = {{"order", "second"}};
        definition.updated_ms = driver.engine.now_ms();
        driver.define(definition);
        delayed(40, 10, 5);
        delayed(41, 20, 5);
        delayed(42, 30, 1);
        delayed(43, 40, 5);
        CHECK(driver.states() == "U O@3 A@40 O@42 A@43");
        CHECK(driver.states(definition.labels) == "U O@42 A@43");
    }
}

TEST_CASE("of a replayed batch of log counts, a definition gets those from its start on") {
    const auto sum = [](bool has_shards) {
        EngineDriver driver({}, nullptr, has_shards);
        driver.until(25);
        auto definition = EngineDriver::definition("sum(log.error) > 0");
        const int64_t start_ms = definition.updated_ms = driver.engine.now_ms();
        driver.define(definition);
        const std::vector<model::Label> labels{{model::METRIC_NAME, "log.error"}, {"belfry_shard", "0"}};
        model::MetricBatch batch;
        batch.add_series(1, model::Labels::from(labels).bytes());
        batch.times_ms = {start_ms - 1, start_ms, start_ms + 1};
        batch.ids = {1, 1, 1};
        batch.time_index = {0, 1, 2};
        batch.values = {1, 2, 4};
        driver.engine.apply(batch, start_ms + 10'000, nullptr);
        return driver.engine.current_value(driver.engine.take_events().at(0).alarm.id).value_or(-1);
    };
    CHECK(sum(true) == 6);
    CHECK(sum(false) == 7);
}

}  // namespace
}  // namespace belfry::alarm
