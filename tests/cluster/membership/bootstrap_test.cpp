#include "cluster/membership/bootstrap.h"

#include <doctest/doctest.h>

namespace belfry::cluster {
namespace {

std::vector<LinkState> listed_nodes() {
    std::vector<LinkState> out;
    for (const char* host : {"a", "b", "c"})
        out.push_back({.address = {host, 1},
                       .open = true,
                       .greeting = {.address = std::string(host) + ":1", .instance = host, .join_list = "list"}});
    return out;
}

/// The nodes that would create a cluster.
std::string founders(const std::vector<LinkState>& listed) {
    std::string out;
    for (const LinkState& node : listed)
        if (reason_not_to_bootstrap(node.greeting, listed).empty()) out += node.greeting.instance;
    return out;
}

TEST_CASE("exactly one listed node creates the cluster, and the one with data has priority") {
    auto listed = listed_nodes();
    CHECK(founders(listed) == "a");
    listed[2].greeting.has_data = true;
    CHECK(founders(listed) == "c");
    CHECK(hash_of_join_list({"a:1", "b:1"}) == hash_of_join_list({"b:1", "a:1"}));
}

TEST_CASE("no node creates a cluster while one may exist already") {
    auto listed = listed_nodes();
    SUBCASE("a node is down") {
        listed[2].open = false;
    }
    SUBCASE("a node is a member") {
        listed[2].greeting.cluster = "c";
    }
    SUBCASE("the lists differ") {
        listed[2].greeting.join_list = "other";
    }
    SUBCASE("two entries reach one node") {
        listed[2].greeting = listed[1].greeting;
    }
    SUBCASE("two nodes have data") {
        listed[1].greeting.has_data = listed[2].greeting.has_data = true;
    }
    SUBCASE("a shared name leads a node to itself") {
        listed.resize(1);
        listed[0].address.host = "all";
    }
    CHECK(founders(listed).empty());
}

TEST_CASE("a node that is not listed never creates a cluster") {
    CHECK(!reason_not_to_bootstrap({.address = "0:1", .instance = "0", .join_list = "list"}, listed_nodes()).empty());
}

}  // namespace
}  // namespace belfry::cluster
