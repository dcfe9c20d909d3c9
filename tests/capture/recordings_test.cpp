#include "capture/recordings.h"

#include <doctest/doctest.h>

namespace belfry::capture {

TEST_CASE("a recording covers only its environment, and finds a database by either name") {
    ManualClock clock(1'000'000);
    Recordings recordings(clock);
    const table::Workload staging{.service_name = "host/cart", .environment = "staging"};
    const table::Workload production{.service_name = "host/cart", .environment = "production"};
    const table::Workload unnamed_environment{.service_name = "host/cart"};
    const table::Workload database{.service_name = "host/postgres", .dependency = "postgresql"};

    REQUIRE(recordings.set({.name = "cart", .environment = "staging"}, 1000).ok());
    CHECK(recordings.includes(staging));
    CHECK_FALSE(recordings.includes(production));
    CHECK_FALSE(recordings.includes(unnamed_environment));
    REQUIRE(recordings.set({.name = "cart", .environment = ""}, 1000).ok());
    CHECK(recordings.includes(unnamed_environment));
    CHECK_FALSE(recordings.includes(production));

    for (const char* name : {"postgres", "postgresql"}) {
        CHECK_FALSE(recordings.includes(database));
        REQUIRE(recordings.set({.name = name}, 1000).ok());
        CHECK(recordings.includes(database));
        clock.advance_ms(1000);
    }
    CHECK_FALSE(recordings.includes(staging));
}

}  // namespace belfry::capture
