#include "notify/demo_alarms.h"

#include "notify/notify_fixture.h"

TEST_CASE("demo alarms notify only the demo's receiver, and only while the demo is loaded") {
    belfry::tests::NotifyFixture f;
    f.method("pager");
    f.method(std::string(belfry::notify::DEMO_RECEIVER_ID), "WEBHOOK", 0, {}, "http://inbox/demo");
    f.definition({"pager"});
    f.ring("before", {{"demo", "true"}});
    REQUIRE(f.changes->make(belfry::catalog::Setting{.name = "demo", .json = "{}"}, "t").ok());
    f.ring("real", {{"service", "demo-portal"}});
    f.ring("labeled", {{"demo", "true"}});
    f.ring("namesake", {{"environment", "production"}, {"service", "demo-cart"}});
    f.pass(0);
    CHECK(f.network.seen.size() == 4);
    for (const auto& request : std::exchange(f.network.seen, {}))
        CHECK(request.target == "/path");

    f.routing("route: {receiver: pager, group_wait: 0s}");
    f.alarms.clear();
    f.ring("host", {{"instance", "demo-db-1:9100"}});
    f.ring("job", {{"job", "shop/demo-cart"}});
    f.ring("service", {{"environment", "belfry-demo"}});
    f.pass(60'000);
    CHECK(f.network.seen.size() == 3);
    for (const auto& request : f.network.seen)
        CHECK(request.target == "/demo");
}
