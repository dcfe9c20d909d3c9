// Rebalances with static members (group.instance.id), and the choice of the protocol.
#include "kafka/groups.h"

#include <doctest/doctest.h>

#include <future>

using namespace belfry;
using namespace belfry::kafka;

namespace {

const GroupKey KEY{"default", "g"};

/// A stable group whose only member is the instance "a". The clock stands still, so no rebalance times out.
struct StaticGroup {
    ManualClock clock{1'000'000};
    Groups groups{clock};
    Groups::Joined a;

    StaticGroup() {
        auto first = join("a");
        wait_until_joining(1);
        clock.advance_ms(1'000);
        a = first.get();
        CHECK(groups.sync(member("a", a), {{a.member, "all"}}).assignment == "all");
    }
    std::future<Groups::Joined> join(const std::string& instance,
                                     const std::string& id = "",
                                     const std::vector<Groups::Protocol>& protocols = {{"range", ""}, {"sticky", ""}}) {
        const Groups::JoinRequest request{KEY, id, instance, "c", "h", "consumer", protocols, 10'000, 60'000};
        return std::async(std::launch::async, [this, request] { return groups.join(request); });
    }
    void wait_until_joining(size_t members) const {
        for (auto group = groups.find(KEY);
             !group || group->members.size() < members || group->state != "PreparingRebalance";
             group = groups.find(KEY))
            std::this_thread::yield();
    }
    static Groups::Member member(const std::string& instance, const Groups::Joined& joined) {
        return {.group = KEY, .id = joined.member, .instance = instance, .generation = joined.generation};
    }
};

}  // namespace

TEST_CASE("a static leader that rejoins starts a rebalance, so that new partitions get assigned") {
    StaticGroup g;
    CHECK(g.join("a", g.a.member).get().generation == g.a.generation + 1);
}

TEST_CASE("a restarted static member keeps its assignment, although its metadata has changed") {
    StaticGroup g;
    const Groups::Joined again = g.join("a", "", {{"range", "owns no partitions"}}).get();
    CHECK(again.generation == g.a.generation);
    CHECK(g.groups.sync(StaticGroup::member("a", again), {}).assignment == "all");
    CHECK(g.groups.find(KEY)->members.front().metadata == "owns no partitions");
    const Groups::Joined other = g.join("a", "", {{"own", ""}}).get();
    CHECK(other.generation == g.a.generation + 1);
    CHECK(other.protocol == "own");
}

TEST_CASE("a static member that restarts while the leader assigns partitions starts another rebalance") {
    StaticGroup g;
    const Groups::Joined syncing = g.join("a", g.a.member, {{"range", ""}}).get();
    CHECK(g.join("a", "", {{"range", ""}}).get().generation == syncing.generation + 1);
}

TEST_CASE("a static member that is replaced while it waits to join is fenced") {
    StaticGroup g;
    auto replaced = g.join("b");
    g.wait_until_joining(2);
    auto restarted = g.join("b");
    CHECK(replaced.get().fault == Fault::fenced_instance_id);
    CHECK(g.join("a", g.a.member).get().members.size() == 2);
    CHECK(restarted.get().fault == Fault::none);
}

TEST_CASE("the instance ID of a request has to belong to its member ID") {
    StaticGroup g;
    const Groups::Member unknown = StaticGroup::member("unknown", g.a);
    CHECK(g.groups.heartbeat(unknown) == Fault::unknown_member);
    CHECK(g.groups.may_commit(unknown) == Fault::unknown_member);
    CHECK(g.groups.leave(unknown) == Fault::unknown_member);
    CHECK(g.join("unknown", g.a.member).get().fault == Fault::unknown_member);
    CHECK(g.groups.leave({.group = KEY, .id = "previous", .instance = "a"}) == Fault::fenced_instance_id);
    CHECK(g.groups.heartbeat({.group = {"default", ""}, .id = g.a.member, .instance = "a"}) == Fault::invalid_group_id);
    CHECK(g.groups.heartbeat(StaticGroup::member("a", g.a)) == Fault::none);
}

TEST_CASE("a group uses the protocol that most members prefer") {
    StaticGroup g;
    auto b = g.join("b", "", {{"sticky", ""}, {"range", ""}});
    auto c = g.join("c", "", {{"sticky", ""}, {"range", ""}});
    g.wait_until_joining(3);
    CHECK(g.join("a", g.a.member).get().protocol == "sticky");
}

TEST_CASE("a member shows its previous assignment until the leader sends the next ones") {
    StaticGroup g;
    const Groups::Joined next = g.join("a", g.a.member).get();
    CHECK(g.groups.find(KEY)->members.front().assignment == "all");
    CHECK(g.groups.sync(StaticGroup::member("a", next), {}).assignment.empty());
}
