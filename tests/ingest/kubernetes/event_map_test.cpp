#include "ingest/kubernetes/event_map.h"

#include "ingest/kubernetes/object_state.h"
#include "support/kubernetes_objects.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::ingest::kubernetes;

namespace {

std::string revision_json(int number, std::string_view image) {
    return fmt::format(R"({{"metadata": {{"name": "db-{0}", "ownerReferences": [{{"name": "db", "controller": true}}]}},
        "revision": {0}, "data": {{"spec": {{"template": {{"spec": {{"containers": [{{"image": "{1}"}}]}}}}}}}}}})",
                       number, image);
}

std::string rollout_title(std::string_view image) {
    const Objects none;
    const Objects listed = tests::kubernetes_objects(
        Kind::controller_revision, "[" + revision_json(1, "db:1") + "," + revision_json(2, image) + "]", read_state);
    const std::vector<events::Event> found = map_rollouts({none, listed});
    REQUIRE(found.size() == 1);
    return found[0].title;
}

events::Event event_observed_at(std::string_view minute) {
    const Objects none;
    const Objects listed = tests::kubernetes_objects(Kind::event,
                                                     fmt::format(R"([{{"eventTime": "1970-01-01T00:05:00.000000Z",
        "lastTimestamp": null, "series": {{"count": 7, "lastObservedTime": "1970-01-01T00:{}:00.000000Z"}}}}])",
                                                                 minute),
                                                     read_state);
    return map_events({none, listed, 3'600'000}, {}).at(0);
}

}  // namespace

TEST_CASE("the version of a rollout is the tag or digest of the changed image") {
    CHECK(rollout_title("registry:5000/db:2@sha256:0123") == "Version 2 was deployed");
    CHECK(rollout_title("registry:5000/db") == "Version latest was deployed");
    CHECK(rollout_title("db@sha256:0123456789abcdef") == "Version 0123456789ab was deployed");
    CHECK(rollout_title("db:1") == "The pod template changed");
}

TEST_CASE("a recurring Kubernetes event gets a new ID every ten minutes") {
    const events::Event first = event_observed_at("06");
    CHECK(first.time_ms == 360'000);
    CHECK(first.kubernetes->count == 7);
    CHECK(first.id == event_observed_at("14").id);
    CHECK(first.id != event_observed_at("15").id);
}
