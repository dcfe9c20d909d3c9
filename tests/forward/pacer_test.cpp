#include "forward/pacer.h"

#include <doctest/doctest.h>

namespace belfry::forward {
namespace {

TEST_CASE("a forwarder waits for the slowest, but not for one that has stalled") {
    ManualClock clock(1'000'000'000'000);
    SlowestProgress slowest{.time_ms = 1'000};
    Pacer pacer(clock, 100, [&] { return slowest; });
    CHECK(pacer.admits(1'100));
    CHECK_FALSE(pacer.admits(1'200));
    clock.advance_ms(Pacer::STALL_MS_MAX);
    slowest.time_ms = 1'050;
    CHECK_FALSE(pacer.admits(1'200));
    clock.advance_ms(Pacer::STALL_MS_MAX);
    CHECK(pacer.admits(1'200));
    CHECK(pacer.admits(5'000));
}

TEST_CASE("only a forwarder with a backlog waits for one that has not started") {
    const ManualClock clock(1'000'000'000'000);
    Pacer pacer(clock, 100, [] { return SlowestProgress{.is_complete = false}; });
    CHECK_FALSE(pacer.admits(clock.now_ms() - 101));
    CHECK(pacer.admits(clock.now_ms() - 100));
}

}  // namespace
}  // namespace belfry::forward
