#include "kafka/groups.h"

#include <doctest/doctest.h>

#include <future>

using namespace belfry;
using namespace belfry::kafka;

namespace {

const GroupKey KEY{"default", "g"};

struct Members {
    Clock& clock = system_clock();
    Groups groups{clock};

    Groups::JoinRequest request(std::string id, std::optional<std::string> instance = std::nullopt) {
        return {.group = KEY,
                .member = std::move(id),
                .instance = std::move(instance),
                .client_id = "c",
                .client_host = "h",
                .protocol_type = "consumer",
                .protocols = {{"range", "topics"}, {"sticky", "more"}},
                .session_ms = 10'000,
                .rebalance_ms = 5'000};
    }
    std::future<Groups::Joined> join(std::string id) {
        return std::async(std::launch::async, [this, r = request(std::move(id))] { return groups.join(r); });
    }
    void wait_for(size_t members) const {
        for (auto group = groups.find(KEY); !group || group->members.size() < members; group = groups.find(KEY))
            std::this_thread::yield();
    }
    static Groups::Member member(const Groups::Joined& joined) {
        return {.group = KEY, .id = joined.member, .instance = std::nullopt, .generation = joined.generation};
    }
};

}  // namespace

TEST_CASE("members that come together share a generation; the leader divides for all") {
    Members m;
    auto a = m.join("");
    auto b = m.join("");
    const Groups::Joined first = a.get();
    const Groups::Joined second = b.get();
    REQUIRE(first.fault == Fault::none);
    REQUIRE(second.fault == Fault::none);
    CHECK(first.generation == second.generation);
    CHECK(first.leader == second.leader);
    const Groups::Joined& leader = first.leader == first.member ? first : second;
    const Groups::Joined& other = first.leader == first.member ? second : first;
    CHECK(leader.members.size() == 2);
    CHECK(other.members.empty());
    auto waits = std::async(std::launch::async, [&] { return m.groups.sync(Members::member(other), {}); });
    CHECK(m.groups.sync(Members::member(leader), {{leader.member, "1"}, {other.member, "2"}}).assignment == "1");
    CHECK(waits.get().assignment == "2");
    CHECK(m.groups.heartbeat(Members::member(other)) == Fault::none);
    CHECK(m.groups.may_commit(Members::member(other)) == Fault::none);
    CHECK(m.groups.may_commit({.group = KEY, .id = "", .instance = std::nullopt}) == Fault::unknown_member);

    SUBCASE("who leaves makes the others divide again") {
        CHECK(m.groups.leave(Members::member(leader)) == Fault::none);
        CHECK(m.groups.heartbeat(Members::member(other)) == Fault::rebalance_in_progress);
        const Groups::Joined alone = m.join(other.member).get();
        CHECK(alone.generation == other.generation + 1);
        CHECK(alone.leader == other.member);
        CHECK(m.groups.heartbeat(Members::member(other)) == Fault::illegal_generation);
    }
    SUBCASE("a third one waits for all to come back") {
        auto third = m.join("");
        while (m.groups.heartbeat(Members::member(other)) == Fault::none)
            std::this_thread::yield();
        auto c = m.join(first.member);
        auto d = m.join(second.member);
        CHECK(third.get().generation == other.generation + 1);
        CHECK(c.get().fault == Fault::none);
        CHECK(d.get().fault == Fault::none);
        CHECK(m.groups.find(KEY)->members.size() == 3);
    }
    SUBCASE("stopping sends everybody away") {
        auto late = m.join("");
        while (m.groups.heartbeat(Members::member(other)) == Fault::none)
            std::this_thread::yield();
        m.groups.stop();
        CHECK(late.get().fault == Fault::coordinator_not_available);
    }
}

TEST_CASE("a program with a name of its own comes back as the same member") {
    Members m;
    const Groups::Joined first = m.groups.join(m.request("", "till-1"));
    CHECK(m.groups.sync(Members::member(first), {{first.member, "all"}}).assignment == "all");
    const Groups::Joined again = m.groups.join(m.request("", "till-1"));
    CHECK(again.member != first.member);
    CHECK(m.groups.sync(Members::member(again), {}).fault == Fault::none);
    Groups::Member old = Members::member(first);
    old.instance = "till-1";
    CHECK(m.groups.heartbeat(old) == Fault::fenced_instance_id);
    CHECK(m.groups.find(KEY)->members.size() == 1);
}

TEST_CASE("what does not fit the group is refused") {
    Members m;
    Groups::JoinRequest request = m.request("");
    request.needs_member_id = true;
    const Groups::Joined told = m.groups.join(request);
    CHECK(told.fault == Fault::member_id_required);
    request.member = told.member;
    const Groups::Joined joined = m.groups.join(request);
    CHECK(joined.fault == Fault::none);
    CHECK(joined.protocol == "range");
    CHECK(m.groups.join(m.request("nobody")).fault == Fault::unknown_member);
    Groups::JoinRequest other = m.request("");
    other.protocols = {{"own", ""}};
    CHECK(m.groups.join(other).fault == Fault::inconsistent_group_protocol);
    other = m.request("");
    other.session_ms = 1;
    CHECK(m.groups.join(other).fault == Fault::invalid_session_timeout);
    CHECK(m.groups.heartbeat({.group = {"default", "none"}, .id = "x", .instance = std::nullopt}) ==
          Fault::unknown_member);
}

TEST_CASE("who comes while the others are waited for does not make that longer") {
    ManualClock clock(1'000'000);
    Members m{clock};
    auto slow = m.join("");
    m.wait_for(1);
    clock.advance_ms(1'000);
    const Groups::Joined busy = slow.get();  // it is alive, and does not come back
    CHECK(m.groups.sync(Members::member(busy), {}).fault == Fault::none);
    auto second = m.join("");
    m.wait_for(2);
    clock.advance_ms(3'000);
    auto third = m.join("");
    m.wait_for(3);
    auto fourth = m.join("");
    m.wait_for(4);
    clock.advance_ms(3'000);
    const auto has_answer = [](const auto& joined) {
        return joined.wait_for(std::chrono::seconds(5)) == std::future_status::ready;
    };
    const bool goes_on = has_answer(second) && has_answer(third) && has_answer(fourth);
    m.groups.stop();
    CHECK(goes_on);
    CHECK(fourth.get().fault == Fault::none);
}

TEST_CASE("members whose ways of dividing have none in common do not meet") {
    ManualClock clock(1'000'000);
    Members m{clock};
    const auto join = [&](const std::string& one, const std::string& other) {
        Groups::JoinRequest request = m.request("");
        request.protocols = {{one, ""}, {other, ""}};
        return std::async(std::launch::async, [&m, request] { return m.groups.join(request); });
    };
    auto first = join("a", "b");
    auto second = join("b", "c");
    m.wait_for(2);
    clock.advance_ms(1'000);
    CHECK(first.get().protocol == "b");
    CHECK(second.get().protocol == "b");
    auto third = join("c", "a");
    const bool is_refused = third.wait_for(std::chrono::seconds(5)) == std::future_status::ready;
    m.groups.stop();
    CHECK(is_refused);
    CHECK(third.get().fault == Fault::inconsistent_group_protocol);
}

TEST_CASE("members that are announced and never come take little room") {
    Members m;
    Groups::JoinRequest request = m.request("");
    request.needs_member_id = true;
    request.client_id.assign(30'000, 'c');
    const std::string first = m.groups.join(request).member;
    CHECK(first.size() < 200);
    for (int i = 0; i < 1'000; ++i)
        CHECK(m.groups.join(request).fault == Fault::member_id_required);
    const std::string last = m.groups.join(request).member;
    request.member = first;
    CHECK(m.groups.join(request).fault == Fault::unknown_member);
    request.member = last;
    CHECK(m.groups.join(request).fault == Fault::none);
}

TEST_CASE("a member that sends heartbeats but no SyncGroup is removed") {
    ManualClock clock(1'000'000);
    Members m{clock};
    auto a = m.join("");
    auto b = m.join("");
    m.wait_for(2);
    clock.advance_ms(1'000);
    Groups::Joined leader = a.get();
    Groups::Joined follower = b.get();
    if (leader.leader != leader.member) std::swap(leader, follower);
    const auto heartbeat_and_tick = [&] {
        CHECK(m.groups.heartbeat(Members::member(leader)) == Fault::none);
        CHECK(m.groups.heartbeat(Members::member(follower)) == Fault::none);
        clock.advance_ms(6'000);
        m.groups.tick();
    };
    heartbeat_and_tick();

    SUBCASE("the leader") {
        heartbeat_and_tick();
        CHECK(m.groups.heartbeat(Members::member(leader)) == Fault::unknown_member);
    }
    SUBCASE("a follower of a stable group") {
        CHECK(m.groups.sync(Members::member(leader), {}).fault == Fault::none);
        heartbeat_and_tick();
        CHECK(m.groups.heartbeat(Members::member(follower)) == Fault::unknown_member);
        CHECK(m.groups.heartbeat(Members::member(leader)) == Fault::rebalance_in_progress);
    }
    SUBCASE("members that have their assignments stay") {
        CHECK(m.groups.sync(Members::member(leader), {}).fault == Fault::none);
        CHECK(m.groups.sync(Members::member(follower), {}).fault == Fault::none);
        for (int i = 0; i < 5; ++i)
            heartbeat_and_tick();
    }
}

TEST_CASE("tenants share a memory limit for group members") {
    Members m;
    const std::string large(40 << 20, 'x');  // counts twice as metadata
    const auto join = [&](const GroupKey& key, const std::string& metadata, const std::string& id = "") {
        Groups::JoinRequest request = m.request(id);
        request.group = key;
        request.protocols = {{"range", metadata}};
        return m.groups.join(request);
    };
    const Groups::Joined first = join({"a", "1"}, large);
    REQUIRE(first.fault == Fault::none);
    CHECK(m.groups.list("a").at(0).members.at(0).metadata.empty());
    CHECK(m.groups.find({"a", "1"})->members.at(0).metadata.size() == large.size());
    CHECK(join({"a", "2"}, large).fault == Fault::none);
    CHECK(join({"a", "3"}, large).fault == Fault::coordinator_not_available);
    const Groups::Joined own = join(KEY, large);
    CHECK(own.fault == Fault::none);
    CHECK(join({"default", "2"}, large).fault == Fault::coordinator_not_available);
    CHECK(m.groups.sync(Members::member(own), {{own.member, large}}).fault == Fault::coordinator_not_available);
    CHECK(join({"a", "3"}, "small").fault == Fault::coordinator_not_available);
    CHECK(join({"b", "1"}, "small").fault == Fault::none);
    CHECK(join({"a", "1"}, large, first.member).fault == Fault::none);

    CHECK(m.groups.leave({.group = {"a", "1"}, .id = first.member, .instance = std::nullopt}) == Fault::none);
    CHECK(m.groups.sync(Members::member(own), {{own.member, large}}).fault == Fault::none);
}

TEST_CASE("Connect workers keep their member IDs across a restart, however late each one returns") {
    Members m;
    std::string roster;
    const auto save = [&](const GroupKey&, const std::string& text) {
        roster = text;
        return Status();
    };
    const auto worker = [&](Groups& groups, const std::string& id) {
        Groups::JoinRequest request = m.request(id);
        request.protocol_type = "connect";
        request.session_ms = request.rebalance_ms = 600'000;
        return std::async(std::launch::async, [&groups, request] { return groups.join(request); });
    };
    const Groups::Joined alone = worker(m.groups, "").get();
    auto joining = worker(m.groups, "");
    m.wait_for(2);
    const Groups::Joined a = worker(m.groups, alone.member).get();
    const Groups::Joined b = joining.get();
    REQUIRE(m.groups.sync(Members::member(a), {}).fault == Fault::none);
    REQUIRE(m.groups.save_rosters(save).ok());

    Groups restarted(m.clock, [&](const GroupKey& key) { return key == KEY ? roster : ""; });
    CHECK(restarted.heartbeat(Members::member(b)) == Fault::rebalance_in_progress);
    CHECK(worker(restarted, "stranger").get().fault == Fault::unknown_member);
    auto early = worker(restarted, b.member);
    const Groups::Joined late = worker(restarted, a.member).get();
    CHECK(early.get().member == b.member);
    CHECK(late.generation == a.generation + 1);
    CHECK(late.members.size() == 2);
    for (const Groups::Joined& joined : {a, b})
        REQUIRE(restarted.leave(Members::member(joined)) == Fault::none);
    REQUIRE(restarted.save_rosters(save).ok());
    CHECK(roster.empty());
}

TEST_CASE("the members of a consumer group are not saved") {
    Members m;
    REQUIRE(m.groups.sync(Members::member(m.join("").get()), {}).fault == Fault::none);
    CHECK(
        m.groups
            .save_rosters([](const GroupKey&, const std::string&) -> Status { return Error(Code::internal, "saved"); })
            .ok());
}
