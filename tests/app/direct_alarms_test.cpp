#include "app/direct_alarms.h"

#include <doctest/doctest.h>

using namespace belfry;

TEST_CASE("a failure that blocks alerting is sent once, repeated, and resolved") {
    ManualClock clock(1'000'000);
    bool is_reachable = true;
    std::string sent;
    app::DirectAlarms direct(clock, [&](const model::AlarmEvent& event) {
        if (is_reachable) sent.append(model::to_string(event.alarm.state)).append(";");
        return is_reachable;
    });
    const auto run = [&](int seconds, bool is_failing) {
        for (; seconds > 0; seconds -= 5) {
            clock.advance_ms(5'000);
            direct.update(std::vector<app::DirectAlarms::Failure>(is_failing ? 1 : 0, {{.id = "a"}, 60'000}));
        }
        return std::exchange(sent, "");
    };
    CHECK(run(50, true).empty());
    CHECK(run(50, false).empty());
    CHECK(run(3'600, true) == "ALARM;");
    CHECK(run(4 * 3'600, true) == "ALARM;");
    CHECK(run(3'600, false) == "OK;");

    is_reachable = false;
    CHECK(run(300, true).empty());
    is_reachable = true;
    CHECK(run(60, false) == "ALARM;OK;");
}
