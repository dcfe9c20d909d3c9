#include "fleet/fleet_fixture.h"
#include "fleet/install_text.h"

#include <future>

namespace belfry::registry_test {
namespace {

using tests::FleetFixture;

std::string states(FleetFixture& f) {
    const JsonView agents = JsonView::parse(f.call("GET", "/api/v1/belfry/agents").body).value().get("agents");
    std::string out;
    for (size_t i = 0; i < agents.size(); ++i)
        out += fmt::format("{}={} ", agents.at(i).string_or("name", ""), agents.at(i).string_or("state", ""));
    return out;
}

TEST_CASE("an agent is written to the catalog when it registers or changes, not for each heartbeat") {
    FleetFixture f;
    fleet::Heartbeat heartbeat = FleetFixture::heartbeat_of("edge");
    CHECK(f.beat(heartbeat).body == R"({"heartbeat_ms":15000,"monitors":[]})");
    const std::string written = f.log.written();
    heartbeat.backlog_records = 7;
    f.beat(heartbeat);
    CHECK(f.log.written() == written);
    CHECK(f.gauges("belfry_agent_backlog_records") == std::vector{7.0});
    heartbeat.agent.version = "0.0.9";
    f.beat(heartbeat);
    CHECK(f.log.written() != written);
    CHECK(f.gauges("belfry_agent_outdated") == std::vector{1.0});
}

TEST_CASE("a silent agent stays silent across a failover, and a healthy one gets time to report") {
    FleetFixture f;
    f.beat(FleetFixture::heartbeat_of("dead"));
    f.clock.advance_ms(60'001);
    f.beat(FleetFixture::heartbeat_of("live"));
    CHECK(states(f) == "dead=silent live=healthy ");
    REQUIRE(f.registry->maintain().ok());
    f.take_over();
    CHECK(states(f) == "dead=silent live=unknown ");
    CHECK(f.gauges("belfry_agent_up") == std::vector{0.0});
    f.clock.advance_ms(60'001);
    f.beat(FleetFixture::heartbeat_of("dead"));
    CHECK(states(f) == "dead=healthy live=silent ");
}

TEST_CASE("an agent is retired a week after its last heartbeat, not counting the server's own downtime") {
    FleetFixture f;
    const int64_t week_ms = f.registry->config().retire_after_ms;
    f.beat(FleetFixture::heartbeat_of("gone"));
    f.clock.advance_ms(2 * week_ms);
    f.take_over();
    f.clock.advance_ms(60'001);
    REQUIRE(f.registry->maintain().ok());
    CHECK(f.registry->list("default").at(0).heartbeat_age_ms == 60'001);
    f.take_over();
    f.clock.advance_ms(week_ms - 60'001);
    REQUIRE(f.registry->maintain().ok());
    CHECK(states(f) == "gone=silent ");
    f.clock.advance_ms(1);
    REQUIRE(f.registry->maintain().ok());
    CHECK(states(f).empty());
}

TEST_CASE("only a silent agent of one's own tenant can be retired") {
    FleetFixture f;
    const fleet::Heartbeat heartbeat = FleetFixture::heartbeat_of("edge");
    const std::string path = "/api/v1/belfry/agents/" + heartbeat.agent.id;
    f.beat(heartbeat);
    CHECK(f.call("DELETE", path).status == 409);
    f.clock.advance_ms(60'001);
    f.identity.tenant = "other";
    CHECK(states(f).empty());
    CHECK(f.call("DELETE", path).status == 404);
    f.identity.tenant = "default";
    CHECK(f.call("DELETE", path).status == 204);
    CHECK(f.gauges("belfry_agent_up").empty());
}

TEST_CASE("maintenance does not restore an agent whose retirement is being committed") {
    FleetFixture f;
    const fleet::Heartbeat heartbeat = FleetFixture::heartbeat_of("edge");
    f.beat(heartbeat);
    f.clock.advance_ms(60'001);
    std::future<Status> maintained;
    f.log.before_next = [&] {
        maintained = std::async(std::launch::async, [&] { return f.registry->maintain(); });
        maintained.wait_for(std::chrono::milliseconds(100));  // a slow commit
    };
    CHECK(f.call("DELETE", "/api/v1/belfry/agents/" + heartbeat.agent.id).status == 204);
    CHECK(maintained.get().ok());
    CHECK(states(f) == "");
}

TEST_CASE("a reinstalled host replaces its old entry, but a second host of the same name does not") {
    FleetFixture f;
    f.beat(FleetFixture::heartbeat_of("edge", "old"));
    f.clock.advance_ms(1'000);
    f.beat(FleetFixture::heartbeat_of("edge", "new"));
    std::string expected = "edge=healthy ";
    SUBCASE("reinstalled") {}
    SUBCASE("both ran at once") {
        f.clock.advance_ms(1'000);
        f.beat(FleetFixture::heartbeat_of("edge", "old"));
        expected += "edge=silent ";
    }
    f.clock.advance_ms(60'001);
    f.beat(FleetFixture::heartbeat_of("edge", "new"));
    REQUIRE(f.registry->maintain().ok());
    CHECK(states(f).size() == expected.size());
    CHECK(states(f).find("edge=healthy") != std::string::npos);
}

TEST_CASE("renaming one of two hosts with the same name retires its old entry") {
    FleetFixture f;
    const auto beat = [&](const char* name, const char* machine, const char* address) {
        f.clock.advance_ms(1'000);
        REQUIRE(f.registry->receive("default", FleetFixture::heartbeat_of(name, machine), address).ok());
    };
    beat("pi", "a", "192.0.2.1");
    beat("pi", "b", "192.0.2.2");
    f.clock.advance_ms(60'001);
    beat("pi", "a", "192.0.2.1");
    beat("pi2", "b", "192.0.2.3");  // from elsewhere, it could be any host
    REQUIRE(f.registry->maintain().ok());
    CHECK(states(f).find("pi=silent") != std::string::npos);
    beat("pi2", "b", "192.0.2.2");
    REQUIRE(f.registry->maintain().ok());
    CHECK(states(f) == "pi=healthy pi2=healthy ");
}

TEST_CASE("the older of two processes with one ID is rejected until the newer falls silent") {
    FleetFixture f;
    const fleet::Heartbeat older = FleetFixture::heartbeat_of("edge");
    fleet::Heartbeat newer = older;
    newer.started_ms = 5;
    CHECK(f.beat(newer).status == 200);
    CHECK(f.beat(older).status == 409);
    const auto is_reported = [&] {
        return f.call("GET", "/api/v1/belfry/agents").body.find("192.0.2.1 is rejected") != std::string::npos;
    };
    f.beat(newer);
    CHECK(is_reported());
    f.clock.advance_ms(60'001);
    CHECK(f.beat(older).status == 200);
    CHECK_FALSE(is_reported());
}

TEST_CASE("the limit of agents is per tenant, and invalid heartbeats name their fault") {
    FleetFixture f;
    for (const char* name : {"a", "b", "c"})
        CHECK(f.beat(FleetFixture::heartbeat_of(name)).status == 200);
    CHECK(f.beat(FleetFixture::heartbeat_of("d")).body.find("fleet.agents_max") != std::string::npos);
    f.identity.tenant = "other";
    CHECK(f.beat(FleetFixture::heartbeat_of("d")).status == 200);
    CHECK(f.beat(FleetFixture::heartbeat_of("a\x1b[2J")).body.find("control characters") != std::string::npos);
    CHECK(f.beat({}).body.find("UUID") != std::string::npos);
}

TEST_CASE("agent versions compare by number") {
    CHECK(fleet::is_older_version("0.9.0", "0.10.0"));
    CHECK(fleet::is_older_version("", "0.1.0"));
    CHECK_FALSE(fleet::is_older_version("0.10.0-rc1", "0.10.0"));
    CHECK_FALSE(fleet::is_older_version("1.0.0", "0.10.0"));
}

TEST_CASE("install texts reject input that a shell would interpret") {
    CHECK(fleet::install_text("command", {.url = "https://[::1]:2353", .site = "fra-1", .capture = true}).value() ==
          "sudo BELFRY_KEY=bf_i_... belfry agent --to 'https://[::1]:2353' --listen 127.0.0.1:2353 --data "
          "./belfry-agent --site fra-1 --capture\n");
    for (const char* format : {"command", "systemd", "kubernetes"}) {
        CHECK(fleet::install_text(format, {.url = "https://a", .monitors = true}).value().find("--monitors") !=
              std::string::npos);
        CHECK_FALSE(fleet::install_text(format, {.url = "https://a/$(id)"}).ok());
        CHECK(fleet::install_text(format, {.url = "https://a", .pins = {"sha256:0"}}).value().find("--pin") !=
              std::string::npos);
        CHECK(fleet::install_text(format, {.url = "http://a", .pins = {"sha256:0"}}).value().find("--pin") ==
              std::string::npos);
        CHECK_FALSE(fleet::install_text(format, {.url = "https://a", .site = "x\ny"}).ok());
    }
}

}  // namespace
}  // namespace belfry::registry_test
