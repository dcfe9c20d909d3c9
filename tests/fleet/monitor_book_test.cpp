#include "fleet/fleet_fixture.h"

namespace belfry::monitor_book_test {
namespace {

using tests::FleetFixture;

const std::string MONITORS = "/api/v1/belfry/monitors";

JsonView create(FleetFixture& f, const std::string& body) {
    const http::Response response = f.call("POST", MONITORS, body);
    REQUIRE_MESSAGE(response.status == 201, response.body);
    return JsonView::parse(response.body).value();
}

std::string state(FleetFixture& f) {
    return JsonView::parse(f.call("GET", MONITORS).body)
        .value()
        .get("monitors")
        .at(0)
        .get("status")
        .string_or("state", "");
}

TEST_CASE("a monitor is down when most of the locations that report say so") {
    FleetFixture f;
    const JsonView monitor =
        create(f, R"({"name":"shop","type":"HTTP","target":"shop.example","locations":["server","a","b"]})");
    CHECK(monitor.string_or("target", "") == "https://shop.example");
    const auto result = [&, revision = f.clock.now_ms()](bool up) {
        return fleet::CheckResult{
            .monitor = monitor.string_or("id", ""), .revision = revision, .up = up, .error = up ? "" : "refused"};
    };
    const auto report = [&](const std::string& name, bool up) {
        fleet::Heartbeat heartbeat = FleetFixture::heartbeat_of(name);
        heartbeat.checks = {result(up)};
        return JsonView::parse(f.beat(heartbeat).body).value().get("monitors").size();
    };
    CHECK(state(f) == "unknown");
    CHECK(report("unlisted", false) == 0);
    CHECK(state(f) == "unknown");
    CHECK(report("a", false) == 1);
    CHECK(state(f) == "down");
    f.server_results = {result(true)};
    CHECK(state(f) == "up");
    report("b", false);
    CHECK(f.gauges("belfry_monitor_up") == std::vector{0.0});
    f.clock.advance_ms(60'001);  // the agents fall silent
    CHECK(state(f) == "up");
    f.identity.tenant = "other";
    CHECK(report("a", false) == 0);
    report("b", false);
    f.identity.tenant = "default";
    CHECK(state(f) == "up");
    // Results for the previous settings do not count, and what was read can be sent back.
    CHECK(f.call("PUT", MONITORS + "/" + monitor.string_or("id", ""), monitor.dump()).status == 200);
    CHECK(state(f) == "unknown");
    CHECK(f.gauges("belfry_monitor_up").empty());
}

TEST_CASE("a heartbeat monitor follows its job's pings, also across a failover") {
    FleetFixture f;
    const JsonView monitor = create(f, R"({"name":"backup","type":"heartbeat","interval_ms":60000,"grace_ms":10000})");
    const std::string url = monitor.get("status").string_or("ping_path", "");
    CHECK(state(f) == "unknown");
    f.clock.advance_ms(70'001);
    CHECK(state(f) == "down");
    CHECK(f.call("GET", url).body == "OK");
    f.take_over();
    f.clock.advance_ms(70'000);
    CHECK(state(f) == "up");
    f.clock.advance_ms(1);
    CHECK(state(f) == "down");
    for (const auto& [suffix, expected] : {std::pair{"/0", "up"},
                                           {"/fail", "down"},
                                           {"/log", "down"},
                                           {"/", "up"},
                                           {"/log", "up"},
                                           {"/3/", "down"},
                                           {"", "up"},
                                           {"/start", "up"}}) {
        CHECK(f.call("POST", url + suffix).status == 200);
        CHECK(state(f) == expected);
    }
    f.clock.advance_ms(10'001);
    CHECK(state(f) == "down");
    CHECK(f.call("GET", "/api/push/" + url.substr(6)).body == R"({"ok":true})");
    CHECK(state(f) == "up");
    CHECK(f.call("PUT", url).status == 200);
    CHECK(f.call("GET", url + "/256").status == 400);
    CHECK(f.call("GET", url + "x").status == 404);
    f.identity.role = http::Role::read;
    CHECK(f.call("GET", MONITORS).body.find(url) == std::string::npos);
    CHECK(f.call("DELETE", MONITORS + "/" + monitor.string_or("id", "")).status == 204);
    CHECK(f.call("GET", url).status == 404);
    CHECK(f.definitions->snapshot()->documents(fleet::PingRecord::KIND)->size() == 0);
}

TEST_CASE("only a successful check ends an outage") {
    FleetFixture f;
    const JsonView monitor = create(f, R"({"name":"shop","type":"tcp","target":"shop:1","locations":["a"]})");
    const auto report = [&, revision = f.clock.now_ms()](bool up) {
        fleet::Heartbeat heartbeat = FleetFixture::heartbeat_of("a");
        heartbeat.checks = {{.monitor = monitor.string_or("id", ""), .revision = revision, .up = up}};
        f.beat(heartbeat);
    };
    CHECK(f.gauges("belfry_monitor_unknown") == std::vector{1.0});
    report(false);
    CHECK(f.gauges("belfry_monitor_unknown").empty());
    f.clock.advance_ms(60'001);
    CHECK(f.gauges("belfry_monitor_up") == std::vector{0.0});
    SUBCASE("recovery") {
        report(true);
        CHECK(state(f) == "up");
        f.clock.advance_ms(60'001);
        CHECK(state(f) == "unknown");
    }
    SUBCASE("failover") {
        REQUIRE(f.monitors->save_outages().ok());
        f.take_over();
        CHECK(state(f) == "down");
        report(true);
        REQUIRE(f.monitors->save_outages().ok());
        f.take_over();
        CHECK(state(f) == "unknown");
    }
    SUBCASE("deletion") {
        REQUIRE(f.monitors->save_outages().ok());
        CHECK(f.call("DELETE", MONITORS + "/" + monitor.string_or("id", "")).status == 204);
        CHECK(f.definitions->snapshot()->documents("monitor_outage")->empty());
    }
    SUBCASE("edit") {
        CHECK(f.call("PUT", MONITORS + "/" + monitor.string_or("id", ""), monitor.dump()).status == 200);
        CHECK(state(f) == "down");
    }
}

TEST_CASE("a resumed heartbeat monitor waits for its next ping") {
    FleetFixture f;
    const std::string settings = R"({"name":"backup","type":"heartbeat","interval_ms":60000,"grace_ms":10000)";
    const JsonView monitor = create(f, settings + "}");
    const std::string path = MONITORS + "/" + monitor.string_or("id", "");
    f.call("GET", monitor.get("status").string_or("ping_path", ""));
    f.call("PUT", path, settings + R"(,"enabled":false})");
    f.clock.advance_ms(3'600'000);
    f.call("PUT", path, settings + "}");
    CHECK(state(f) == "unknown");
    CHECK(f.gauges("belfry_monitor_unknown").empty());
    f.clock.advance_ms(70'001);
    CHECK(state(f) == "down");
}

TEST_CASE("a target's scheme is optional and case-insensitive") {
    FleetFixture f;
    CHECK(create(f, R"({"name":"a","type":"http","target":"Http://a/B"})").string_or("target", "") == "http://a/B");
    CHECK(create(f, R"({"name":"b","type":"http","target":"a/?to=http://b"})").string_or("target", "") ==
          "https://a/?to=http://b");
}

TEST_CASE("an invalid monitor is rejected with the field at fault") {
    FleetFixture f;
    for (const auto& [fields, fault] : {std::pair{R"("type":"dns")", "type"},
                                        {R"("type":"tcp","target":"db")", "HOST:PORT"},
                                        {R"("type":"ping","target":"http://db")", "host name"},
                                        {R"("type":"http")", "target"},
                                        {R"("type":"http","target":"https://u:p@a")", "password"},
                                        {R"("type":"certificate","target":"http://a")", "https://"},
                                        {R"("type":"http","target":"a","interval_ms":5)", "interval_ms"},
                                        {R"("type":"http","target":"a","locations":[])", "locations"},
                                        {R"("type":"http","target":"a","url":"b")", "unknown field"}}) {
        const http::Response response = f.call("POST", MONITORS, fmt::format(R"({{"name":"m",{}}})", fields));
        CHECK(response.status == 400);
        CHECK_MESSAGE(response.body.find(fault) != std::string::npos, response.body);
    }
    create(f, R"({"name":"m","type":"tcp","target":"[::1]:5432"})");
    CHECK(f.call("POST", MONITORS, R"({"name":"m","type":"ping","target":"db"})").status == 409);
}

}  // namespace
}  // namespace belfry::monitor_book_test
