#include "cluster/membership/membership.h"

#include "support/cluster_links.h"
#include "support/loop_change_log.h"
#include "support/raft_nodes.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <atomic>
#include <thread>

namespace belfry::cluster {
namespace {

/// The first node of a cluster, with its catalog and its log.
struct FirstNode {
    tests::TempDir dir;
    std::unique_ptr<catalog::Catalog> catalog =
        catalog::Catalog::open(dir.file("c.sqlite"), {}, system_clock()).value();
    tests::LoopChangeLog log{*catalog};
    catalog::Changes changes{log, *catalog, system_clock()};
    MemberChanges members{"c", *catalog, changes};
    tests::LinkedNode links{{.cluster = "c", .node = 1}};
    tests::RaftNodes nodes;
    const Leadership leadership;
    std::function<void()> on_leaving = [] {};
    std::function<void()> on_members = [] {};
    std::unique_ptr<Membership> membership;

    FirstNode() {
        nodes.begin(1);
        membership =
            std::make_unique<Membership>(Membership::Parts{.links = links.links(),
                                                           .raft = nodes.leader(),
                                                           .leadership = leadership,
                                                           .cluster = "c",
                                                           .catalog = *catalog,
                                                           .changes = members,
                                                           .self = {1, "a", "10.0.0.1:2353"},
                                                           .shared_keys = "k",
                                                           .clock = system_clock(),
                                                           .on_leaving = [this](NodeId) { on_leaving(); },
                                                           .on_members = [this](const auto&) { on_members(); }});
    }
    bool has_in_log(NodeId node) {
        const RaftMembers all = nodes.leader().members();
        return std::any_of(all.begin(), all.end(), [&](const auto& member) { return member.node == node; });
    }
};

Greeting greeting_of(std::string address) {
    return {.name = "b", .address = std::move(address), .clock_ms = system_clock().now_ms(), .shared_keys = "k"};
}

TEST_CASE("a node that had no answer when it joined asks again, and gets the same number") {
    FirstNode first;
    const Member member = first.membership->admit(0, greeting_of("10.0.0.2:2353")).value();
    CHECK(member == Member{2, "b", "10.0.0.2:2353"});
    const auto again = first.membership->admit(0, greeting_of("10.0.0.2:2353"));
    REQUIRE_MESSAGE(again.ok(), (again.ok() ? "" : again.error().message));
    CHECK(*again == member);
    CHECK(first.membership->admit(0, greeting_of("10.0.0.3:2353")).value() == Member{3, "b-2", "10.0.0.3:2353"});
    // A Raft member that lost its data may have voted, so it gets a new ID.
    REQUIRE(first.nodes.leader().add_member(2).ok());
    CHECK(first.membership->admit(0, greeting_of("10.0.0.2:2353")).value() == Member{4, "b", "10.0.0.2:2353"});
    CHECK(removed_in(*first.catalog, "c") == std::vector<NodeId>{2});
}

TEST_CASE("a leader completes a removal that an earlier leader began") {
    FirstNode first;
    tests::LinkedNode second({.cluster = "c", .node = 2});
    const Member member = first.membership->admit(0, greeting_of(second.address().to_string())).value();
    REQUIRE(first.nodes.leader().add_member(2).ok());
    REQUIRE(first.members.mark_leaving(member, "").ok());
    CHECK(tests::eventually([&] {
        first.membership->tick();
        return !first.has_in_log(2) && removed_in(*first.catalog, "c") == std::vector<NodeId>{2};
    }));
}

TEST_CASE("a reachable voter is not removed while the quorum depends on it") {
    FirstNode first;
    tests::LinkedNode second({.cluster = "c", .node = 2});
    tests::LinkedNode third({.cluster = "c", .node = 3});
    const Member member = first.membership->admit(0, greeting_of(second.address().to_string())).value();
    REQUIRE(first.membership->admit(0, greeting_of(third.address().to_string())).ok());
    for (NodeId node = 2; node <= 5; ++node)
        first.nodes.join(node);  // there is no link to nodes 4 and 5
    REQUIRE(tests::eventually([&] {
        first.membership->tick();
        return first.links.is_linked_to(2) && first.links.is_linked_to(3);
    }));
    const Status removed = first.membership->remove(2, "");
    REQUIRE(!removed.ok());
    CHECK(removed.error().code == Code::conflict);
    CHECK(removed.error().message.find("only 2 of the remaining 4 voters") != std::string::npos);
    CHECK(leaving_in(*first.catalog, "c").empty());

    // A removal that began before the other nodes failed waits until one of them is gone.
    REQUIRE(first.members.mark_leaving(member, "").ok());
    first.membership->tick();
    CHECK(first.has_in_log(2));
    REQUIRE(tests::eventually([&] { return first.nodes.leader().remove_member(5).ok(); }));
    CHECK(tests::eventually([&] {
        first.membership->tick();
        return !first.has_in_log(2);
    }));
}

TEST_CASE("a node that is removed while somebody looks at the members does not come back") {
    FirstNode first;
    tests::LinkedNode second({.cluster = "c", .node = 2});
    REQUIRE(first.membership->admit(0, greeting_of(second.address().to_string())).ok());
    REQUIRE(tests::eventually([&] {
        first.membership->tick();
        return first.has_in_log(2);
    }));
    tests::LinkedNode third({.cluster = "c", .node = 3});
    std::atomic<bool> has_looked = false;
    std::thread looks;
    first.on_members = [&] { has_looked = true; };
    first.on_leaving = [&] {
        REQUIRE(first.members.save({3, "c", third.address().to_string()}, "").ok());  // there is news to look at
        looks = std::thread([&] { first.membership->tick(); });
        REQUIRE(tests::eventually([&] { return has_looked.load(); }));
    };
    REQUIRE(first.membership->remove(2, "").ok());
    looks.join();
    CHECK(!first.has_in_log(2));
}

}  // namespace
}  // namespace belfry::cluster
