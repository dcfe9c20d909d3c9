#include "incident/incident_fixture.h"

namespace belfry::tests {

TEST_CASE_FIXTURE(IncidentFixture, "a storm of 1,000 alarms shares one examination") {
    slow_down_db();
    for (int i = 0; i < 1'000; ++i) {
        const std::string service = fmt::format("service-{}", i % 20);
        if (i < 20) calls(service, "db");
        ring(std::to_string(i), {{"service", service}});
        clock.advance_ms(10);
    }
    work();
    work(5'000);
    CHECK(examined.size() == 1);
    CHECK(std::ranges::count_if(tracker->analyzable(), [](const auto& one) { return one->cause() != nullptr; }) ==
          1'000);
    CHECK(tracker->incidents("default").size() == 1);
}

TEST_CASE_FIXTURE(IncidentFixture, "an analysis is refreshed three times against the same baseline") {
    slow_down_db();
    fire("db");
    for (int i = 0; i < 360; ++i)
        work(10'000);
    REQUIRE(examined.size() == 4);
    CHECK(examined.back().baseline_end_ms == examined.front().baseline_end_ms);
    CHECK(examined.back().end_ms == START_MS + 900'000);
    clock.advance_ms(86'400'000);
    CHECK_FALSE(scheduler->is_due());
}

TEST_CASE_FIXTURE(IncidentFixture,
                  "an alarm without a cause is examined once, against a baseline before its rule's range") {
    fire("db");
    work();
    REQUIRE(examined.size() == 1);
    CHECK(examined[0].baseline_end_ms == START_MS - 300'000);
}

TEST_CASE_FIXTURE(IncidentFixture, "analyses stay within their share of the CPU") {
    examination_cpu_ms = 1'000;
    for (int i = 0; i < 100; ++i) {
        fire(std::to_string(i));
        work(3'000);
    }
    CHECK(cpu_ms >= 30'000);
    CHECK(cpu_ms <= 36'000);  // with the burst and one batch
}

TEST_CASE_FIXTURE(IncidentFixture, "with analyses turned off, incidents still form and close") {
    insights.analyze_alarms = false;
    fire("web");
    resolve("web");
    work(insights.incident_window_ms);
    CHECK(examined.empty());
    CHECK(tracker->closing().due.size() == 1);
}

}  // namespace belfry::tests
