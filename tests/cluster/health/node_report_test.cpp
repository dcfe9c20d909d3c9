#include "cluster/health/node_report.h"

#include <doctest/doctest.h>

namespace belfry::cluster {
namespace {

TEST_CASE("of the nodes that vote the one with most room takes over from a full disk") {
    ClusterFacts all{.self = 1,
                     .in_log = {{.node = 1}, {.node = 2}, {.node = 3}, {.node = 4, .votes = false}, {.node = 5}},
                     .facts = {{1, {.disk_free_bytes = 900, .disk_full = true}},
                               {2, {.disk_free_bytes = 10}},
                               {3, {.disk_free_bytes = 20}},
                               {4, {.disk_free_bytes = 800}},
                               {6, {.disk_free_bytes = 700}}}};
    CHECK(node_with_room(all) == 3);
    all.facts[3].disk_full = true;
    CHECK(node_with_room(all) == 2);
    all.facts[2].disk_full = true;
    CHECK(node_with_room(all) == 0);
}

TEST_CASE("what a node tells of itself is read as it was written") {
    const NodeFacts facts{
        .version = "1.2", .log_end = 7, .disk_free_bytes = 8, .disk_total_bytes = 9, .disk_full = true, .start_ms = 10};
    CHECK(decode_facts(encode_facts(facts)).value() == facts);
    CHECK(!decode_facts(R"({"version":"1.1"})").value().disk_full);  // of a version that does not tell
}

TEST_CASE("a node with a full disk does not count toward the quorum that survives another failure") {
    ClusterFacts all{.self = 1,
                     .members = {{.node = 1}},
                     .in_log = {{.node = 1}, {.node = 2}, {.node = 3}},
                     .facts = {{1, {}}, {2, {}}, {3, {}}}};
    CHECK(report_nodes(all).find("no impact") != std::string::npos);
    all.facts[3].disk_full = true;
    CHECK(report_nodes(all).find("writes stop") != std::string::npos);
    all.members = {{.node = 3}};
    CHECK(report_nodes(all).find("no impact") != std::string::npos);
    CHECK(report_nodes(all).find("has a full disk") != std::string::npos);
}

}  // namespace
}  // namespace belfry::cluster
