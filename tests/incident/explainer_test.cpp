#include "incident/explainer.h"

#include "incident/incident.h"

#include <doctest/doctest.h>

namespace belfry::incident {

TEST_CASE("a full disk does not explain a host's other resources or file systems") {
    const model::EntityRef host{.type = model::EntityType::host, .name = "web-1"};
    const insight::Findings findings{.all = {{.kind = insight::FindingKind::saturation,
                                              .entity = host,
                                              .strength = 1,
                                              .resource = "disk",
                                              .summary = "Disk space usage of /srv on web-1 is 100%"}}};
    Explainer explainer(findings);
    const auto explains = [&](const char* name, const char* summary) {
        const Firing firing{.name = name, .about = {.summary = summary, .entities = {host}}};
        return claimed_cause(firing, explainer.report(firing)).has_value();
    };
    CHECK(explains("Uploads fail", "POST /upload fails on web-1"));
    CHECK(explains("NodeFilesystemFull", "NodeFilesystemFull on web-1, mountpoint=/srv: 1"));
    CHECK_FALSE(explains("Disk nearly full", "/mnt on web-1 has 0% free space"));
    CHECK_FALSE(explains("Memory low", ""));
    CHECK_FALSE(explains("Clock is off", ""));
    CHECK_FALSE(explains("RAID array is degraded", ""));
}

TEST_CASE("a host's outage does not explain an alarm that began earlier") {
    const model::EntityRef host{.type = model::EntityType::host, .name = "nas"};
    const insight::Findings findings{
        .all = {{.kind = insight::FindingKind::down, .entity = host, .strength = 1, .onset_ms = 500'000}}};
    Explainer explainer(findings);
    for (const int64_t onset_ms : {200'000, 560'000}) {
        const Firing firing{.name = "systemd unit has failed", .about = {.entities = {host}}, .onset_ms = onset_ms};
        CHECK(claimed_cause(firing, explainer.report(firing)).has_value() == (onset_ms > 500'000));
    }
}

TEST_CASE("a host's outage is not the cause of an incident that began earlier") {
    const model::EntityRef host{.type = model::EntityType::host, .name = "nas"};
    const auto raid = std::make_shared<const Firing>(Firing{.about = {.entities = {host}}, .analyses = {{}}});
    for (const int64_t onset_ms : {10'000, 120'000}) {
        const auto down = std::make_shared<const Firing>(
            Firing{.about = {.entities = {host}},
                   .onset_ms = onset_ms,
                   .fired_ms = onset_ms,
                   .analyses = {{.cause = insight::Cause{.entity = host, .confidence = 1}}}});
        CHECK((Incident({raid, down}).cause() != nullptr) == (onset_ms < ONSET_ERROR_MS));
    }
}

}  // namespace belfry::incident
