#include "uptime/fiber_loop.h"

#include "base/fiber_poll.h"
#include "http/resolver.h"

#include <doctest/doctest.h>

#include <atomic>
#include <cerrno>

namespace belfry::fiber_loop_test {
namespace {

TEST_CASE("a fiber resumes when its descriptor is ready, its timeout ends, or it is canceled") {
    ManualClock clock(0);
    const EventFlag flags[3];
    std::vector<int> outcomes;
    {
        uptime::FiberLoop loop(clock);
        for (int i = 0; i < 3; ++i) {
            const auto wait = [&, i] {
                pollfd entry{flags[i].fd(), POLLIN, 0};
                const int ready = fiber_poll(&entry, 1, i == 1 ? 100 : -1);
                outcomes.push_back(ready < 0 ? errno : ready);
            };
            REQUIRE(loop.spawn(wait).ok());
        }
        flags[2].raise();
        loop.run_once(0);
        CHECK(loop.size() == 2);
        clock.advance_ms(100);
        loop.run_once(0);
    }
    CHECK(outcomes == std::vector{1, 0, ECANCELED});
}

TEST_CASE("a dead DNS zone uses a bounded number of threads and delays no other lookup") {
    struct Zone {
        EventFlag recovered;
        std::atomic<size_t> lookups = 0;
    };
    const auto zone = std::make_shared<Zone>();
    http::Resolver resolver([zone](const std::string& host) -> Result<http::Resolver::Addresses> {
        if (host.ends_with("dead.test")) {
            ++zone->lookups;
            static_cast<void>(zone->recovered.wait(-1));
        }
        return http::Resolver::Addresses(1);
    });
    ManualClock clock(0);
    size_t resolved = 0;
    uptime::FiberLoop loop(clock);
    for (int i = 0; i < 200; ++i) {
        const auto look_up = [&, i] {
            resolved += resolver.resolve(clock, fmt::format("h{}.dead.test", i / 2), 1'000).ok() ? 1U : 0U;
        };
        REQUIRE(loop.spawn(look_up).ok());
    }
    CHECK(resolver.resolve(clock, "www.alive.test", 1'000).ok());
    CHECK(resolver.resolve(clock, "h0.dead.test", 0).error().code == Code::timeout);
    CHECK(resolver.resolve(clock, "abandoned.dead.test", 0).error().code == Code::timeout);
    CHECK(zone->lookups <= http::Resolver::DOMAIN_THREADS_MAX);
    zone->recovered.raise();
    while (loop.size() > 0)
        loop.run_once(1'000);
    CHECK(resolved == 200);
    CHECK(zone->lookups == 100);
    CHECK(resolver.late_result(clock, "h0.dead.test").size() == 1);
    clock.advance_ms(60'001);
    CHECK(resolver.late_result(clock, "h0.dead.test").empty());
}

}  // namespace
}  // namespace belfry::fiber_loop_test
