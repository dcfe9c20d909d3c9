#include "events/recent_changes.h"

#include <doctest/doctest.h>

using namespace belfry;

TEST_CASE("recent changes: a rollback does not hide the deployment that it reverted") {
    const events::Event deployment{.kind = events::EventKind::deployment, .title = "deployed"};
    const events::Event rollback{.kind = events::EventKind::rollback, .title = "rolled back"};
    CHECK(events::main_changes({rollback, deployment}).size() == 2);
    CHECK(events::main_changes({deployment, rollback}).size() == 1);
}

TEST_CASE("recent changes: a description of all environments names the one that changed") {
    const model::EntityRef staging{.name = "pay", .environment = "staging"};
    events::RecentChanges recent;
    recent.add({.tenant = "default", .entities = {staging}, .title = "New exception: KeyError", .group = "1"});
    CHECK(recent.describe("default", {.name = "pay"}, 0, 1) == "New exception: KeyError in pay (staging).");
    CHECK(recent.describe("default", events::EntityFilter::of(staging), 0, 1) == "New exception: KeyError.");
}
