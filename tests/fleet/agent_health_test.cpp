#include "fleet/agent_health.h"

#include "fleet/fleet_fixture.h"

namespace belfry::agent_health_test {
namespace {

using tests::FleetFixture;

std::string first_problem(FleetFixture& f) {
    return JsonView::parse(f.call("GET", "/api/v1/belfry/agents").body)->get("agents").at(0).string_or("problem", "?");
}

TEST_CASE("an agent's clock skew is unknown for an old agent, and a problem beyond the threshold") {
    FleetFixture f;
    fleet::Heartbeat heartbeat = FleetFixture::heartbeat_of("edge");
    f.beat(heartbeat);
    CHECK(f.gauges("belfry_agent_clock_skew_seconds").empty());
    heartbeat.sent_ms = f.clock.now_ms() - 9'000;
    f.beat(heartbeat);
    CHECK(first_problem(f).empty());
    heartbeat.sent_ms = f.clock.now_ms() - 3'600'020;
    f.beat(heartbeat);
    CHECK(first_problem(f).starts_with("its clock is 1h behind"));
    CHECK(f.gauges("belfry_agent_clock_skew_seconds") == std::vector{-3600.0});
}

TEST_CASE("two agents share a name only while both run") {
    FleetFixture f;
    const auto problem_after = [&](const std::string& machine, int64_t ms) {
        f.clock.advance_ms(ms);
        f.beat(FleetFixture::heartbeat_of("ubuntu", machine));
        return first_problem(f);
    };
    for (const char* machine : {"one", "two", "two"})  // so far, a reinstallation
        CHECK(problem_after(machine, 1'000).empty());
    CHECK(problem_after("one", 1'000).starts_with("the agent at 192.0.2.1 has the same name"));
    CHECK(f.gauges("belfry_agent_duplicate_name").size() == 2);
    CHECK(problem_after("one", 61'000).empty());
}

TEST_CASE("an agent on another machine must not have the server's name") {
    for (const std::string machine : {"same", "other"}) {
        FleetFixture f;
        f.registry.emplace(fleet::Registry::Parts{
            f.clock, *f.definitions, f.changes, {}, FleetFixture::heartbeat_of("pi", "same").agent});
        f.beat(FleetFixture::heartbeat_of("pi", machine));
        CHECK(first_problem(f).empty() == (machine == "same"));
    }
}

TEST_CASE("an agent reports rejected data until five minutes after the last rejection") {
    FleetFixture f;
    fleet::RejectionTracker tracker;
    const auto problem_after = [&](int64_t ms, uint64_t total, const std::string& error) {
        f.clock.advance_ms(ms);
        fleet::Heartbeat heartbeat = FleetFixture::heartbeat_of("edge");
        heartbeat.rejection = error;
        tracker.report(total, f.clock.monotonic_ms(), heartbeat);
        f.beat(heartbeat);
        return first_problem(f);
    };
    CHECK(problem_after(0, 0, "").empty());
    CHECK(problem_after(1, 7, R"(HTTP 400 {"status":"error","error":"too old"})") ==
          "7 of its samples, log lines or spans were rejected: too old");
    CHECK(problem_after(299'999, 7, "").ends_with("too old"));
    CHECK(problem_after(1, 7, "HTTP 400").empty());
    CHECK(problem_after(1, 9, "").starts_with("2 of its"));
}

}  // namespace
}  // namespace belfry::agent_health_test
