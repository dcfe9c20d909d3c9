#include "alarm/rules/indicators.h"

#include "alarm/rules/split.h"
#include "query/promql/engine.h"
#include "query/workers.h"
#include "support/memory_source.h"

#include <doctest/doctest.h>

namespace belfry::alarm {

TEST_CASE("every indicator stores a comparison in PromQL, whatever its entity is called") {
    for (const Indicator& indicator : indicators())
        for (const char* name : {"", "a\"} or $scope \\ (+"}) {
            catalog::AlarmDefinition made{.indicator = std::string(indicator.key), .entity = {.name = name}};
            CAPTURE(made.indicator);
            REQUIRE(apply_indicator(made).ok());
            const auto stored = catalog::read_alarm_definition(catalog::to_document(made)).value();
            CHECK(stored.entity.name == name);
            for (const std::string& text : {stored.expression, evaluated_expression(stored)}) {
                const auto condition = read_condition(text);
                REQUIRE(condition.ok());
                CHECK(condition->split);
                CHECK(condition->threshold == indicator.threshold);
            }
        }
}

TEST_CASE("an indicator gives the condition in words and rejects a percentage as its ratio") {
    catalog::AlarmDefinition made{
        .for_ms = 120'000, .indicator = "Error-Rate", .entity = {"checkout", "", "production"}, .threshold = 0.125};
    REQUIRE(apply_indicator(made).ok());
    CHECK(condition_in_words(made) == "More than 12.5 % of requests to checkout (production) fail for 2m.");
    made.threshold = 5;
    CHECK(apply_indicator(made).error().message.find("0.05 means 5 %") != std::string::npos);
    made.indicator = "errors";
    CHECK(apply_indicator(made).error().message.starts_with("indicator must be one of error_rate, "));
}

TEST_CASE("the indicator for exceptions tells a new one from a returning one") {
    const model::Labels labels{{"service", "cart"}, {"type", "KeyError"}};
    const Indicator* indicator = find_indicator("new_exception");
    REQUIRE(indicator != nullptr);
    CHECK(indicator_summary(*indicator, labels.view(), 1) == "cart: new exception KeyError.");
    CHECK(indicator_summary(*indicator, labels.view(), 2) == "cart: returning exception KeyError.");
}

TEST_CASE("a host indicator finds its host by instance or by node name") {
    constexpr int64_t AT_MS = 1'700'000'000'000;
    test::MemorySource source;
    for (const char* instance : {"db.1:9100", "db-1:9100", "192.0.2.7:9100"})
        for (const auto& [metric, value] : {std::pair("node_load1", 1.0),
                                            {"node_memory_MemAvailable_bytes", 1.0},
                                            {"node_memory_MemTotal_bytes", 100.0}})
            source.add(model::Labels{{"__name__", metric}, {"instance", instance}}, AT_MS, value);
    source.add(model::Labels{{"__name__", "node_uname_info"}, {"instance", "192.0.2.7:9100"}, {"nodename", "web"}},
               AT_MS, 1);
    query::Workers workers{0};
    const promql::Engine engine{source, workers};
    for (const auto& host : {std::pair<std::string, std::string>("DB.1", "db.1:9100"), {"web", "192.0.2.7:9100"}}) {
        catalog::AlarmDefinition made{.indicator = "host_memory", .entity = {.name = host.first}};
        REQUIRE(apply_indicator(made).ok());
        query::Context context("default", {}, system_clock());
        const auto result = engine.run_instant(made.expression, AT_MS, {}, context).value();
        REQUIRE(result.series.size() == 1);
        CHECK(std::string(result.series[0].labels.get("instance")) == host.second);
    }
}

}  // namespace belfry::alarm
