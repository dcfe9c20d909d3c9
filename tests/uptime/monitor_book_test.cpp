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
    for (const char* const end : {"", "/"})
        CHECK(f.call("GET", "/api/push/" + url.substr(6) + end).body == R"({"ok":true})");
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
          "https://a/?to=***");
}

TEST_CASE("an internationalized host name is stored in Punycode") {
    FleetFixture f;
    CHECK(create(f, R"({"name":"a","type":"http","target":"BÜcher.example/ü"})").string_or("target", "") ==
          "https://xn--bcher-kva.example/ü");
    CHECK(create(f, R"({"name":"b","type":"tcp","target":"Пример.рф:25"})").string_or("target", "") ==
          "xn--e1afmkfd.xn--p1ai:25");
}

TEST_CASE("secrets are masked, kept on save, and assigned only to agents that support them and have a key") {
    FleetFixture f;
    const JsonView monitor = create(f, R"({"name":"a","type":"http","target":"a","locations":["edge"],
        "username":"u","password":" secret1 ","headers":{"X-Key":"secret2"}})");
    const std::string path = MONITORS + "/" + monitor.string_or("id", "");
    CHECK(monitor.dump().find("secret") == std::string::npos);
    CHECK(f.call("PUT", path, monitor.dump()).status == 200);
    CHECK(f.call("PUT", path, R"({"name":"a","type":"http","target":"b","password":"***"})").status == 400);
    fleet::Heartbeat heartbeat = FleetFixture::heartbeat_of("edge");
    const auto assigned = [&] { return JsonView::parse(f.beat(heartbeat).body).value().get("monitors"); };
    CHECK(assigned().size() == 0);
    CHECK(f.call("GET", path).body.find("upgrade the agent") != std::string::npos);
    heartbeat.monitor_protocol = uptime::MONITOR_PROTOCOL;
    const uptime::HttpOptions options = uptime::Monitor::from_assignment(assigned().at(0)).value().request;
    CHECK(options.password == " secret1 ");
    CHECK(options.redact("cannot reach secret2.example") == "cannot reach ***.example");
    CHECK(options.redact("not HTTP: \"X-Key: secr\"") == "not HTTP");
    f.identity.user.clear();
    CHECK(assigned().size() == 0);
    CHECK(f.call("GET", path).body.find("API key") != std::string::npos);
}

TEST_CASE("an outage between two heartbeats is published and recorded once, even if the heartbeat is retried") {
    FleetFixture f;
    const std::string id =
        create(f, R"({"name":"shop","type":"http","target":"a/b?key=1","locations":["edge"]})").string_or("id", "");
    fleet::Heartbeat heartbeat = FleetFixture::heartbeat_of("edge");
    heartbeat.monitor_protocol = uptime::MONITOR_PROTOCOL;
    heartbeat.results = {{.monitor = id,
                          .revision = f.clock.now_ms(),
                          .age_ms = 900,
                          .up = false,
                          .error = "HTTP status 503",
                          .sequence = 1},
                         {.monitor = id, .revision = f.clock.now_ms(), .up = true, .sequence = 2}};
    heartbeat.checks = {heartbeat.results.back()};
    f.beat(heartbeat);
    f.beat(heartbeat);
    uptime::StateTracker& states = f.monitors->states();
    const auto results = states.take_results();
    REQUIRE(results.size() == 2);
    CHECK(results[0].time_ms == f.clock.now_ms() - 900);
    const auto snapshots = states.take_snapshots(false);
    REQUIRE(snapshots.size() == 2);
    CHECK(uptime::live_series(snapshots[0]).up.at(0).annotations ==
          model::Dimensions{{"page", "/uptime?sel=" + id},
                            {"summary", "shop (https://a/b) is down: HTTP status 503 (checked from edge)"}});
    CHECK(uptime::live_series(snapshots[1]).up.at(0).value == 1);
    CHECK(states.take_snapshots(false).empty());
    ++heartbeat.started_ms;  // a restarted agent numbers its results from 1 again
    f.beat(heartbeat);
    CHECK(states.take_results().size() == 2);
    f.call("DELETE", MONITORS + "/" + id);
    CHECK(states.take_snapshots(false).at(0).monitors.empty());
}

TEST_CASE("a monitor that retries its first check is running, but one that may not ping is not") {
    for (const bool has_run : {true, false}) {
        FleetFixture f;
        const JsonView monitor = create(f, R"({"name":"db","type":"ping","target":"a","retries":60})");
        f.server_results = {{.monitor = monitor.string_or("id", ""),
                             .revision = f.clock.now_ms(),
                             .error = "failed",
                             .has_run = has_run,
                             .sequence = 1}};
        CHECK(f.gauges("belfry_monitor_unknown").empty() == has_run);
        CHECK(uptime::live_series(f.monitors->states().take_snapshots(true).at(0)).unknown.empty() == has_run);
    }
}

TEST_CASE("a result that an older agent repeats is recorded once") {
    FleetFixture f;
    const JsonView monitor = create(f, R"({"name":"db","type":"tcp","target":"a:1","locations":["edge"]})");
    fleet::Heartbeat heartbeat = FleetFixture::heartbeat_of("edge");
    for (const int64_t duration_us : {500, 500, 612}) {
        heartbeat.checks = {{.monitor = monitor.string_or("id", ""),
                             .revision = f.clock.now_ms(),
                             .up = true,
                             .duration_us = duration_us}};
        f.beat(heartbeat);
    }
    CHECK(f.monitors->states().take_results().size() == 2);
}

TEST_CASE("after Belfry's downtime, a job gets one more run, but an earlier outage continues") {
    FleetFixture f;
    const JsonView monitor = create(f, R"({"name":"sync","type":"heartbeat","interval_ms":10000,"grace_ms":5000})");
    f.call("GET", monitor.get("status").string_or("ping_path", ""));
    CHECK(f.monitors->states().take_snapshots(true).size() == 1);
    SUBCASE("suspend") {
        f.clock.jump_ms(9'000'000);
    }
    SUBCASE("restart") {
        f.clock.advance_ms(9'000'000);
        f.take_over();
    }
    CHECK(state(f) == "unknown");
    CHECK(uptime::live_series(f.monitors->states().take_snapshots(true).back()).unknown.empty());
    f.clock.advance_ms(15'000);
    CHECK(state(f) == "unknown");
    f.clock.advance_ms(1);
    CHECK(state(f) == "down");
    CHECK(f.monitors->states().take_results().back().error == "no ping for more than 15s");
    REQUIRE(f.monitors->save_outages().ok());
    f.take_over();
    CHECK(state(f) == "down");
}

TEST_CASE("a cron monitor expects no ping on the weekend, and names the run that it missed") {
    FleetFixture f;
    constexpr int64_t FRIDAY_9_AM_MS = 1'700'208'000'000, THREE_DAYS_MS = 259'200'000;
    const JsonView monitor = create(f, R"({"name":"report","type":"heartbeat","schedule":"0 9 * * MON-FRI",
        "time_zone":"Europe/Berlin","grace_ms":60000})");
    f.clock.set_ms(FRIDAY_9_AM_MS - 1'000);  // the job's clock is ahead
    f.call("GET", monitor.get("status").string_or("ping_path", ""));
    f.clock.set_ms(FRIDAY_9_AM_MS + THREE_DAYS_MS + 60'000);
    CHECK(state(f) == "up");
    f.clock.advance_ms(1);
    CHECK(state(f) == "down");
    f.call("PUT", MONITORS + "/" + monitor.string_or("id", ""), monitor.dump());
    CHECK(f.monitors->statuses("default").at(0).reason ==
          "no ping within 1m of the run scheduled for 2023-11-20 09:00 Europe/Berlin");
}

TEST_CASE("an invalid monitor is rejected with the field at fault") {
    FleetFixture f;
    for (const auto& [fields, fault] : {std::pair{R"("type":"dns")", "type"},
                                        {R"("type":"tcp","target":"db")", "HOST:PORT"},
                                        {R"("type":"ping","target":"http://db")", "host name"},
                                        {R"("type":"http")", "target"},
                                        {R"("type":"http","target":"a","accepted_statuses":[99])", "accepted_statuses"},
                                        {R"("type":"http","target":"a","headers":{"A":"b\r\nC: d"})", "control"},
                                        {R"("type":"http","target":"a","headers":{"A: b":""})", "invalid name"},
                                        {R"("type":"http","target":"a","username":"u","bearer_token":"t")", "only one"},
                                        {R"("type":"http","target":"a","password":"***")", "enter the value"},
                                        {R"("type":"tcp","target":"a:1","username":"u")", "only to HTTP"},
                                        {R"("type":"http","target":"a","schedule":"@daily")", "only to heartbeat"},
                                        {R"("type":"heartbeat","schedule":"@daily","time_zone":"Mars")", "time_zone"},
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
