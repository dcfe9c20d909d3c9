#include "cluster/health/node_health.h"

#include <doctest/doctest.h>

namespace belfry::cluster {
namespace {

using Nodes = std::vector<NodeId>;

/// Three healthy voters as `self` sees them. Node 1 leads.
ClusterFacts three_nodes(NodeId self) {
    ClusterFacts out{.self = self, .configured_settings = "old"};
    out.leadership.leader = 1;
    for (NodeId node = 1; node <= 3; ++node) {
        out.members.push_back({.node = node});
        out.in_log.push_back({.node = node});
        out.facts[node].health = NodeHealth{.caught_up = true, .settings = "old"};
        out.clock_ahead_ms[node] = 0;
        if (node != self) out.links.push_back({.node = node, .open = true, .greeting = {.shared_keys = "old"}});
    }
    return out;
}

NodeHealth& health(ClusterFacts& cluster, NodeId node) {
    return cluster.facts.at(node).health.value();
}

std::string problems(const ClusterFacts& cluster, NodeId node) {
    std::string out;
    for (const NodeProblem& problem : problems_of(cluster, node))
        out += problem.text + ".";
    return out;
}

TEST_CASE("a damaged leader transfers leadership only to a healthy voter that has caught up") {
    ClusterFacts all = three_nodes(1);
    CHECK(better_leader(all) == 0);
    health(all, 1).damaged = {"logs"};
    CHECK(better_leader(all) == 2);
    health(all, 2).damaged = {"metrics"};
    CHECK(better_leader(all) == 3);
    SUBCASE("behind") {
        health(all, 3).caught_up = false;
    }
    SUBCASE("disk full") {
        all.facts[3].disk_full = true;
    }
    SUBCASE("unreachable") {
        all.facts.erase(3);
    }
    SUBCASE("non-voting") {
        all.in_log[2].votes = false;
    }
    CHECK(better_leader(all) == 0);
}

TEST_CASE("only the node whose clock differs from the majority's gives up leadership") {
    ClusterFacts all = three_nodes(1);
    all.clock_ahead_ms[2] = 7'200'000;
    CHECK(better_leader(all) == 0);
    CHECK(problems(all, 2) == "has a clock that differs from the majority's.");
    all.clock_ahead_ms[3] = 7'200'100;
    CHECK(better_leader(all) == 2);
    CHECK(problems(all, 2).empty());
}

TEST_CASE("a store is repaired only from nodes that report it as intact") {
    ClusterFacts all = three_nodes(3);
    health(all, 3).damaged = {"logs", "metrics"};
    health(all, 1).damaged = {"metrics"};
    health(all, 2).damaged = {"logs"};
    CHECK(repair_sources(all, "logs") == Nodes{1});
    CHECK(repair_sources(all, "metrics") == Nodes{2});
    all.facts[2].health.reset();  // an earlier release
    CHECK(repair_sources(all, "metrics").empty());
    CHECK(problems(all, 1) == "has corrupt data (metrics), and no reachable node has an intact copy.");
}

TEST_CASE("a full resync needs a healthy leader and a quorum without the node, and nodes take turns") {
    ClusterFacts all = three_nodes(3);
    health(all, 3).damaged = {"SQLite"};
    CHECK(may_resync(all));
    SUBCASE("damaged leader") {
        health(all, 1).damaged = {"logs"};
    }
    SUBCASE("no leader") {
        all.leadership.leader = 0;
    }
    SUBCASE("no quorum") {
        all.facts.erase(2);
    }
    SUBCASE("another node's turn") {
        health(all, 2).damaged = {"SQLite"};
    }
    CHECK_FALSE(may_resync(all));
}

TEST_CASE("a node is lagging after ten seconds behind a leader") {
    ClusterFacts all = three_nodes(1);
    health(all, 2).behind_ms = LAGGING_MS - 1;
    CHECK(problems(all, 2).empty());
    health(all, 2).behind_ms = LAGGING_MS;
    CHECK(problems(all, 2) == "has been behind the leader for 10 s.");
}

TEST_CASE("clock skew is detected while other nodes are unreachable") {
    ClusterFacts all = three_nodes(1);
    all.clock_ahead_ms[2] = all.clock_ahead_ms[3] = 7'200'000;
    SUBCASE("three of five") {
        all.members.push_back({.node = 4});
        all.members.push_back({.node = 5});
        CHECK(problems(all, 1) == "has a clock that differs from the majority's.");
        CHECK(problems(all, 2).empty());
        CHECK(better_leader(all) == 2);
    }
    SUBCASE("two of three") {
        all.facts.erase(3);
        all.clock_ahead_ms.erase(3);
        CHECK(problems(all, 1) == "has a clock that differs from the only other reachable node's.");
        CHECK(problems(all, 2) == problems(all, 1));
        CHECK(better_leader(all) == 0);
    }
}

TEST_CASE("new shared settings need every member, and nodes apply them one at a time") {
    ClusterFacts all = three_nodes(2);
    all.leadership.leader = 3;
    all.configured_settings = all.links[0].greeting.shared_keys = "new";
    CHECK_FALSE(settings_are_unanimous(all));
    CHECK(problems(all, 1) == "is configured with shared settings that are not in effect.");
    all.links[1].greeting.shared_keys = "new";
    all.links[1].open = false;
    CHECK_FALSE(settings_are_unanimous(all));
    all.links[1].open = true;
    CHECK(settings_are_unanimous(all));
    CHECK_FALSE(is_next_to_apply_settings(all));
    health(all, 1) = {.caught_up = false, .settings = "new"};
    CHECK_FALSE(is_next_to_apply_settings(all));
    health(all, 1).caught_up = true;
    CHECK(is_next_to_apply_settings(all));
}

TEST_CASE("the leader applies new shared settings last") {
    for (NodeId leader = 1; leader <= 3; ++leader) {
        Nodes order;
        for (int turn = 0; turn < 3; ++turn) {
            Nodes next;
            for (NodeId self = 1; self <= 3; ++self) {
                ClusterFacts all = three_nodes(self);
                all.leadership.leader = leader;
                all.configured_settings = all.links[0].greeting.shared_keys = all.links[1].greeting.shared_keys = "new";
                for (const NodeId done : order)
                    health(all, done).settings = "new";
                if (is_next_to_apply_settings(all)) next.push_back(self);
            }
            REQUIRE(next.size() == 1);
            order.push_back(next.front());
        }
        CHECK(order.back() == leader);
    }
}

TEST_CASE("a node's health survives encoding, and an earlier release reports none") {
    const NodeFacts facts{
        .health = NodeHealth{
            .clock_ms = 1, .caught_up = true, .behind_ms = 2, .damaged = {"logs"}, .settings = "s", .copying = {4}}};
    CHECK(decode_facts(encode_facts(facts)).value() == facts);
    CHECK(!decode_facts(R"({"version":"0.1.0"})").value().health);
}

}  // namespace
}  // namespace belfry::cluster
