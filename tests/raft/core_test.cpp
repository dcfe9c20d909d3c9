#include "raft/core.h"

#include "support/raft_simulation.h"

#include <doctest/doctest.h>

using namespace belfry;
using tests::RaftSchedule;

namespace {

/// `count` schedules, or as many as the environment asks for.
void run_all(RaftSchedule schedule, uint64_t count) {
#if defined(__SANITIZE_THREAD__) || defined(__SANITIZE_ADDRESS__)
    count /= 50;  // make test runs all of them
#endif
    const char* rounds = std::getenv("BELFRY_TEST_ROUNDS");
    if (rounds != nullptr) count = std::strtoull(rounds, nullptr, 10);
    const char* first = std::getenv("BELFRY_TEST_SEED");
    const uint64_t from = first != nullptr ? std::strtoull(first, nullptr, 10) : 1;
    schedule.prints = rounds != nullptr && count == 1;
    for (schedule.seed = from; schedule.seed < from + count; ++schedule.seed) {
        const auto fault = tests::run(schedule);
        CHECK_MESSAGE(!fault, "seed ", schedule.seed, ": ", fault.value_or(""));
    }
}

/// Of a node whose disk never ends a write.
struct StuckHost : cluster::RaftCore::Host {
    int64_t now_ms() override { return 10'000; }
    void save_vote(uint32_t, cluster::NodeId) override {}
    void save_start(const cluster::RaftStart&) override {}
    void store(cluster::EntryBatch) override { ++stored; }
    void cut_from(uint64_t) override {}
    size_t piece(cluster::NodeId, uint64_t, size_t) override { return 0; }
    void send(cluster::NodeId, const cluster::RaftMessage&, size_t) override {}
    void committed(uint64_t) override {}
    void role_changed(const cluster::RaftRole&) override {}
    void change_done(Status) override {}
    void needs_copy(cluster::NodeId) override {}
    void broken(const Error&) override {}
    int stored = 0;
};

struct RecordingHost final : StuckHost {
    int64_t now_ms() override { return time_ms; }
    void save_start(const cluster::RaftStart& start) override { checkpoint = start.index; }
    size_t piece(cluster::NodeId, uint64_t, size_t count) override { return count; }
    void send(cluster::NodeId to, const cluster::RaftMessage& message, size_t) override { last[to] = message; }
    int64_t time_ms = 10'000;
    uint64_t checkpoint = 0;
    std::map<cluster::NodeId, cluster::RaftMessage> last;
};

}  // namespace

TEST_CASE("a leader that started with an empty log still serves a follower that lacks only its first entry") {
    using Kind = cluster::RaftMessage::Kind;
    const cluster::RaftMembers members = {{.node = 1}, {.node = 2}, {.node = 3}};
    RecordingHost host;
    cluster::RaftCore core(
        1, host, {}, 1,
        {.term = 1, .start = {.index = 9, .term = 1, .members = members, .members_index = 9}, .first_index = 10});
    host.time_ms += 600'000;
    core.tick();
    for (const bool pre_vote : {true, false}) {
        cluster::RaftMessage granted{.kind = Kind::voted, .term = host.last[2].term};
        granted.granted = true;
        granted.pre_vote = pre_vote;
        core.received(2, granted);
    }
    REQUIRE(core.role().leads);
    core.stored(10);
    core.received(2, {.kind = Kind::appended, .term = 2, .index = 10});
    core.tick();
    REQUIRE(host.checkpoint == 10);
    core.start_saved();

    host.last.clear();
    core.received(3, {.kind = Kind::rejected, .term = 2, .index_term = 1, .index = 9, .commit = 10});
    host.time_ms += cluster::RaftTimes().heartbeat_ms;
    core.tick();
    REQUIRE(host.last.contains(3));
    CHECK(host.last[3].kind == Kind::append);
    CHECK(host.last[3].index == 9);
}

TEST_CASE("a leadership transfer that has no eligible target says why") {
    const cluster::RaftMembers members = {{.node = 1}, {.node = 2, .votes = false}};
    RecordingHost host;
    cluster::RaftCore core(
        1, host, {}, 1,
        {.term = 1, .start = {.index = 9, .term = 1, .members = members, .members_index = 9}, .first_index = 10});
    core.stored(10);
    REQUIRE(core.settled());
    CHECK(core.move_leadership(0).error().message == "cannot transfer leadership: no other node is a voter");
    CHECK(core.move_leadership(2).error().message == "cannot transfer leadership: node 2 is not a voter");
    CHECK(core.move_leadership(3).error().message == "cannot transfer leadership: node 3 is not a member");
    CHECK(core.lease_until_ms() > host.time_ms);
}

TEST_CASE("a node whose disk is full does not keep all that the next leader sends meanwhile") {
    const cluster::RaftMembers members = {{.node = 1}, {.node = 2}, {.node = 3}};
    StuckHost host;
    cluster::RaftCore core(
        1, host, {}, 1,
        {.term = 1, .start = {.index = 9, .term = 1, .members = members, .members_index = 9}, .first_index = 10});
    const auto body = std::make_shared<const std::string>(1 << 20, 'x');
    const auto append = [&](uint32_t term) {
        return cluster::RaftMessage{.term = term,
                                    .index_term = 1,
                                    .index = 9,
                                    .batch = {.first_index = 10,
                                              .entries = {{.partition = 1, .term = term, .body = *body}},
                                              .offsets = {0},
                                              .bodies = body}};
    };
    core.received(2, append(2));
    REQUIRE(host.stored == 1);
    for (int i = 0; i < 1'000; ++i)
        core.received(3, append(3));
    CHECK(body.use_count() < 100);
    core.stored(10);  // there is room again
    CHECK(core.role() == cluster::RaftRole{.term = 3, .leader = 3});
    CHECK(host.stored == 2);
}

TEST_CASE("no schedule of kills, cuts, slow disks and links loses an entry or leaves the nodes apart") {
    run_all({}, 1'000);
}

TEST_CASE("no schedule with one node dead for good ends without a leader") {
    run_all({.one_dead = true}, 300);
}

TEST_CASE("no schedule of few writes and leaders that die at once loses an entry") {
    run_all({.moves = true, .sparse = true, .hot = true}, 300);
}

TEST_CASE("no schedule in which members come and go loses an entry") {
    run_all({.nodes = 5, .members = true, .moves = true}, 200);
}

TEST_CASE("no schedule in which a member is lost for good and others come ends without a leader") {
    run_all({.nodes = 5, .members = true, .moves = true, .one_dead = true}, 200);
}
