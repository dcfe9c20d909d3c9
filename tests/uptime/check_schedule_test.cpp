#include "uptime/check_schedule.h"

#include <doctest/doctest.h>

#include <map>

namespace belfry::check_schedule_test {
namespace {

TEST_CASE("checks are spread over their interval, even if they all finish together") {
    std::map<int64_t, int> by_second;
    for (int i = 0; i < 3'000; ++i) {
        const uptime::Monitor monitor{.id = std::to_string(i), .interval_ms = 60'000};
        uptime::CheckSchedule schedule(monitor, 0, 3'000);
        ++by_second[(schedule.due_ms() - 1) / 1'000];
        uptime::CheckResult result;
        schedule.complete(monitor, result, 60'000);
        ++by_second[(schedule.due_ms() - 1) / 1'000];
    }
    CHECK(by_second.size() == 120);
    for (const auto& entry : by_second)
        CHECK(entry.second < 100);
}

TEST_CASE("a new monitor is checked at once, and is down only after its retries") {
    for (const int64_t retries : {0, 1, 3}) {
        const uptime::Monitor monitor{
            .id = "a", .interval_ms = 86'400'000, .retries = retries, .retry_interval_ms = 2'000};
        uptime::CheckSchedule schedule(monitor, 0, 1);
        CHECK(schedule.due_ms() < 200);
        const auto state_after = [&](const char* error) {
            uptime::CheckResult result{.error = error};
            schedule.complete(monitor, result, schedule.due_ms());
            return result.up;
        };
        CHECK(state_after("") == true);
        const int64_t failed_ms = schedule.due_ms();
        for (int64_t i = 0; i < retries; ++i)
            CHECK(state_after("timeout") == true);
        CHECK(schedule.due_ms() == failed_ms + retries * 2'000);
        CHECK(state_after("timeout") == false);
        CHECK(schedule.due_ms() == failed_ms + monitor.interval_ms);
        CHECK(state_after("") == true);
    }
}

}  // namespace
}  // namespace belfry::check_schedule_test
