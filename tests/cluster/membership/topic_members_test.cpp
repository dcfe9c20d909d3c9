#include "cluster/membership/topic_members.h"

#include "support/raft_nodes.h"

#include <doctest/doctest.h>

namespace belfry::cluster {
namespace {

TEST_CASE("a node counts as one that votes when it does so in both logs") {
    const RaftMembers own = {{.node = 1}, {.node = 2}, {.node = 3}, {.node = 4, .votes = false}};
    const RaftMembers topics = {{.node = 1}, {.node = 2, .votes = false}, {.node = 4, .follows = false}};
    const RaftMembers both = {{.node = 1}, {.node = 2, .votes = false}, {.node = 4, .votes = false, .follows = false}};
    CHECK(members_of_both(own, topics) == both);
}

TEST_CASE("the topics stay where they are led while the node that leads the other log does not answer there") {
    tests::RaftNodes own;
    own.begin(2);
    own.let_lead(2);
    tests::RaftNodes topics;
    topics.begin(3);
    RaftLog& leader = *topics.logs[1];
    const uint32_t term = leader.leadership().term;
    topics.network.cut(2, true);
    const auto silent_ms = [&] {
        int64_t out = 0;
        for (const PeerState& peer : leader.peers())
            if (peer.node == 2) out = peer.silent_ms;
        return out;
    };
    REQUIRE(tests::eventually([&] { return silent_ms() > 300; }));
    TopicMembers members(*own.logs[1], leader, 1);
    members.tick();
    // it was not offered, so nobody else can have it
    CHECK(tests::eventually([&] { return leader.lease_until_ms() > system_clock().monotonic_ms(); }));
    CHECK(leader.leadership().term == term);
    topics.network.cut(2, false);
    CHECK(tests::eventually([&] {
        members.tick();
        return leader.leadership().leader == 2;
    }));
}

TEST_CASE("the topics finish their membership changes before they follow another leader") {
    tests::RaftNodes own;
    own.begin(3);
    own.let_lead(2);
    tests::RaftNodes topics;
    topics.begin(4);
    RaftLog& leader = *topics.logs[1];
    TopicMembers members(*own.logs[1], leader, 1);
    REQUIRE(tests::eventually([&] {
        members.tick();
        return leader.leadership().leader == 2;
    }));
    CHECK(leader.members().size() == 3);
}

}  // namespace
}  // namespace belfry::cluster
