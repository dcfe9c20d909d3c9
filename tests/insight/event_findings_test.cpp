#include "events/event.h"
#include "support/metric_findings.h"

#include <doctest/doctest.h>

namespace belfry::insight {
namespace {

struct EventFindings : test::MetricFindings {
    void record(int64_t at_s, events::Event event, std::string_view tenant = "shop") {
        event.id = std::to_string(logs.all_lines().size());
        event.time_ms = START_MS + at_s * 1000;
        JsonWriter json;
        events::write_event_fields(json.begin_object(), event);
        logs.add({{{"belfry_record", "event"}, {"belfry_tenant", tenant}},
                  event.time_ms * 1'000'000,
                  json.end_object().take()});
    }

    void deploy(int64_t at_s, const std::string& service, const std::string& version) {
        record(at_s, {.kind = events::EventKind::deployment, .entities = {{.name = service}}, .version = version});
    }

    std::string changes() {
        return collect([](const CollectorInput& input, query::Context& context, Findings& out) {
            return collect_events(input, "shop", context, out);
        });
    }
};

TEST_CASE_FIXTURE(EventFindings, "a deployment counts less with age, and not after the end") {
    deploy(-30, "api", "2");
    deploy(500, "api", "3");
    deploy(-1020, "cart", "7");
    deploy(-3000, "mail", "1");
    deploy(601, "web", "1");
    CHECK(changes().starts_with("Version 2 of api was deployed at "));
    REQUIRE(found.all.size() == 2);
    CHECK(found.all[0].strength == 1);
    CHECK(found.all[0].onset_ms == START_MS - 30'000);
    CHECK(found.all[0].evidence.at(0).path == "/services/api?t=1799998800000..1800000600000");
    CHECK(found.all[1].strength == doctest::Approx(0.5));
}

TEST_CASE_FIXTURE(EventFindings, "a crash loop counts only if it is new") {
    for (int64_t at_s = -1150; at_s < 600; at_s += 200)
        for (const std::string name : {"new", "chronic"})
            if (at_s > 0 || name == "chronic")
                record(
                    at_s,
                    {.kind = events::EventKind::restart, .entities = {{.name = name}}, .title = "A process restarted"});
    CHECK(changes().starts_with("A process restarted in new at "));
    REQUIRE(found.all.size() == 1);
    CHECK(found.all[0].summary.ends_with("(3 times in total)"));
    CHECK(found.all[0].strength > 0.7);
}

TEST_CASE_FIXTURE(EventFindings, "an event without an environment concerns the known service of its name") {
    add("belfry_service_info{service='api', environment='production'}", 1, 1);
    add("belfry_service_info{service='api', environment='belfry-demo'}", 1, 1);
    record(0, {.entities = {{.name = "api"}}, .title = "Cache was flushed.", .author = "ann"});
    CHECK(changes().starts_with("Cache was flushed in api at "));
    REQUIRE(found.all.size() == 1);
    CHECK(found.all[0].entity.environment == "production");
}

TEST_CASE_FIXTURE(EventFindings,
                  "edits of alarms, other tenants' events and events without an entity are no findings") {
    record(0, {.kind = events::EventKind::config, .entities = {{.name = "api"}}, .title = "SLO \"a\" was changed"});
    record(0, {.entities = {{.name = "api"}}, .title = "Migration"}, "other");
    record(0, {.title = "Firewall update"});
    CHECK(changes().empty());
    CHECK(found.not_examined.at(0).reason.find("\"Firewall update\"") != std::string::npos);
}

}  // namespace
}  // namespace belfry::insight
