#include "events/recent_changes.h"

#include "events/error_groups.h"

#include "events/error_groups.h"

#include <doctest/doctest.h>

using namespace belfry;

TEST_CASE("an exception's title keeps an HTTP status, but no other number") {
    CHECK(events::exception_title({"Error", "429 Too Many Requests"}) == "429 Too Many Requests");
    CHECK(events::exception_title({"Error", "429 rows rejected"}) == "# rows rejected");
}

TEST_CASE("recent changes: a rollback does not hide the deployment that it reverted") {
    const events::Event deployment{.kind = events::EventKind::deployment, .title = "deployed"};
    const events::Event rollback{.kind = events::EventKind::rollback, .title = "rolled back"};
    CHECK(events::main_changes({rollback, deployment}).size() == 2);
    CHECK(events::main_changes({deployment, rollback}).size() == 1);
}

TEST_CASE("recent changes: a description covers one environment") {
    const model::EntityRef staging{.name = "pay", .environment = "staging"};
    events::RecentChanges recent;
    recent.add({.tenant = "default", .entities = {staging}, .title = "New exception: KeyError", .group = "1"});
    CHECK(recent.describe("default", events::EntityFilter::of({.name = "pay"}), 0, 1).empty());
    CHECK(recent.describe("default", events::EntityFilter::of(staging), 0, 1) == "New exception: KeyError.");
}

TEST_CASE("recent changes: the message replaces a generic exception type") {
    CHECK(events::exception_title({"*fmt.wrapError", "order 17 not found"}) == "order # not found");
    CHECK(events::exception_title({"*fmt.wrapError", ""}) == "wrapError");
    CHECK(events::exception_title({"java.io.IOException", "closed"}) == "IOException");
}
