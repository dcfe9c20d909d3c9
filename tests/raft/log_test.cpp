#include "raft/log.h"

#include "raft/core.h"
#include "raft/files.h"
#include "raft/stats.h"
#include "support/raft_nodes.h"

#include <doctest/doctest.h>

#include <future>

using namespace belfry;
using namespace belfry::cluster;
using journal::LogEntry;
using tests::eventually;
using tests::RaftNodes;

namespace {

uint64_t put(journal::Log& log, journal::PartitionId partition, const std::string& body) {
    const LogEntry entry{.partition = partition, .time_ms = 1, .body = body};
    const auto positions = log.append({&entry, 1});
    REQUIRE_MESSAGE(positions.ok(), (positions.ok() ? "" : positions.error().message));
    const Status committed = log.commit((*positions)[0].index);
    REQUIRE_MESSAGE(committed.ok(), (committed.ok() ? "" : committed.error().message));
    return (*positions)[0].offset;
}

std::vector<std::string> all(const journal::Log& log, journal::PartitionId partition) {
    std::vector<std::string> out;
    const auto slice = log.read({.partition = partition, .offset = 0, .limit_bytes = 64 << 20});
    REQUIRE(slice.ok());
    for (const auto& block : slice->blocks)
        out.emplace_back(block.body);
    return out;
}

}  // namespace

TEST_CASE("what the leader commits is on all nodes, in its place") {
    RaftNodes nodes;
    nodes.begin();
    RaftLog& first = *nodes.logs[1];
    const auto id = first.open_partition("t").value();
    CHECK(put(first, id, "a") == 0);
    CHECK(put(first, id, "b") == 1);
    for (const NodeId node : {2, 3}) {
        RaftLog& log = *nodes.logs[node];
        CHECK(eventually([&] { return log.high_watermark() == first.high_watermark(); }));
        CHECK(all(log, id) == std::vector<std::string>{"a", "b"});
        CHECK(log.partitions().back().name == "t");
        CHECK(!log.leads());
        const LogEntry entry{.partition = id, .body = "c"};
        CHECK(log.append({&entry, 1}).error().code == Code::unavailable);
    }
    const auto peers = first.peers();
    REQUIRE(peers.size() == 2);
    CHECK(eventually([&] { return first.peers()[0].stored_below == first.tail(); }));
    CHECK(first.lease_until_ms() > system_clock().monotonic_ms());
    CHECK(nodes.logs[2]->lease_until_ms() == 0);
}

TEST_CASE("when the leader dies another node goes on, and nothing is lost") {
    RaftNodes nodes(300);
    nodes.begin();
    const auto id = nodes.leader().open_partition("t").value();
    put(nodes.leader(), id, "a");
    const uint32_t term = nodes.leader().leadership().term;
    const NodeId dead = nodes.leader().leadership().leader;
    nodes.kill(dead);
    RaftLog& next = nodes.leader();
    CHECK(next.leadership().term > term);
    put(next, id, "b");
    RaftLog& back = nodes.open(dead);
    CHECK(eventually([&] { return all(back, id) == std::vector<std::string>{"a", "b"}; }));
}

TEST_CASE("a leader resigns when its disk stalls while the log is trimmed") {
    RaftNodes nodes(300);
    nodes.begin();
    RaftLog& stalled = nodes.leader();
    const NodeId number = stalled.leadership().leader;
    const auto id = stalled.open_partition("t").value();
    put(stalled, id, "a");
    REQUIRE(eventually([&] { return stalled.replicated_below() == stalled.tail(); }));
    nodes.files(number).stall_syncs(true);
    auto trimmed = std::async(std::launch::async, [&] { return stalled.end_part(); });
    const bool resigned = eventually([&] { return !stalled.leads(); });
    if (resigned) put(nodes.leader(), id, "b");
    nodes.files(number).stall_syncs(false);
    CHECK(trimmed.get().ok());
    REQUIRE(resigned);
    CHECK(eventually([&] { return all(stalled, id) == std::vector<std::string>{"a", "b"}; }));
}

TEST_CASE("leadership moves by hand, and with a clean end") {
    RaftNodes nodes;
    nodes.begin();
    std::vector<LeaderState> seen;
    nodes.logs[2]->on_leadership([&](const LeaderState& now) { seen.push_back(now); });
    REQUIRE(nodes.logs[1]->move_leadership(2).ok());
    CHECK(&nodes.leader() == nodes.logs[2].get());
    CHECK(!nodes.logs[1]->leads());
    nodes.logs[2]->on_leadership(nullptr);
    CHECK(seen.front().leader == 1);
    CHECK(seen.back().open);
    nodes.open(2);
    CHECK(nodes.leader().leadership().leader != 2);
}

TEST_CASE("a node does not lead before its queue has taken in what it was given") {
    RaftNodes nodes;
    nodes.begin();
    const auto id = nodes.logs[1]->open_partition("t").value();
    RaftLog& next = *nodes.logs[2];
    next.on_news([] {});  // there is a queue
    (void)put(*nodes.logs[1], id, "a");
    CHECK(eventually([&] { return nodes.logs[1]->move_leadership(2).ok(); }));
    CHECK(eventually([&] { return next.high_watermark() == next.tail() && next.leadership().leader == 2; }));
    const auto given = next.follow();
    REQUIRE(given.ok());
    CHECK_FALSE(given->blocks.empty());
    for (int heartbeat = 0; heartbeat < 2; ++heartbeat) {  // the queue is at it
        const int64_t lease_until_ms = next.lease_until_ms();
        CHECK(eventually([&] { return next.lease_until_ms() > lease_until_ms; }));
        CHECK_FALSE(next.leadership().open);
    }
    CHECK(eventually([&] { return next.follow()->blocks.empty() && next.leadership().open; }));
}

TEST_CASE("every node learns what all members have stored, and a member that is down holds that back") {
    RaftNodes nodes;
    nodes.begin();
    const auto id = nodes.logs[1]->open_partition("t").value();
    put(*nodes.logs[1], id, "a");
    const uint64_t end = nodes.logs[1]->tail();
    for (const NodeId node : {1, 2, 3})
        CHECK(eventually([&] { return nodes.logs[node]->replicated_below() == end; }));

    nodes.logs[3].reset();
    put(*nodes.logs[1], id, "b");
    CHECK(eventually([&] { return nodes.logs[2]->high_watermark() > end; }));
    nodes.let_lead(2);
    REQUIRE(eventually([&] { return nodes.logs[2]->leads(); }));
    put(*nodes.logs[2], id, "c");
    for (const NodeId node : {1, 2})
        CHECK(nodes.logs[node]->replicated_below() <= end);

    nodes.open(3);
    for (const NodeId node : {1, 2, 3})
        CHECK(eventually([&] { return nodes.logs[node]->replicated_below() == nodes.logs[2]->tail(); }));
}

TEST_CASE("a node that has exactly the deleted entries needs no copy after the other nodes restart") {
    RaftNodes nodes;
    nodes.begin();
    const auto id = nodes.logs[1]->open_partition("t").value();
    put(*nodes.logs[1], id, "a");
    const uint64_t end = nodes.logs[1]->tail();
    for (const NodeId node : {1, 2, 3})
        REQUIRE(eventually(
            [&] { return nodes.logs[node]->replicated_below() == end && nodes.logs[node]->high_watermark() == end; }));
    nodes.logs[3].reset();
    for (const NodeId node : {1, 2}) {
        REQUIRE(nodes.logs[node]->end_part().ok());
        REQUIRE(nodes.logs[node]->forget_below(end).ok());
    }
    put(*nodes.logs[1], id, "b");
    nodes.open(2);
    nodes.open(1);
    nodes.let_lead(1);
    nodes.open(3);
    CHECK(eventually([&] { return all(*nodes.logs[3], id) == std::vector<std::string>{"a", "b"}; }));
}

TEST_CASE("a node that was away is served from the segments, and told when they do not reach back") {
    RaftNodes nodes;
    nodes.begin();
    RaftLog& first = *nodes.logs[1];
    const auto id = first.open_partition("t").value();
    nodes.logs[3].reset();
    std::vector<std::string> bodies;
    for (int i = 0; i < 20; ++i)
        put(first, id, bodies.emplace_back(std::string(10'000, static_cast<char>('a' + i))));
    // Nothing of it is in memory after a restart.
    nodes.open(1);
    nodes.let_lead(1);
    nodes.open(3);
    CHECK(eventually([&] { return all(*nodes.logs[3], id) == bodies; }));

    nodes.logs[3].reset();
    RaftLog& again = nodes.leader();
    for (int i = 0; i < 20; ++i)
        put(again, id, bodies[0]);
    REQUIRE(again.forget_below(again.tail()).ok());
    nodes.open(1);
    nodes.let_lead(1);
    REQUIRE(nodes.logs[1]->forget_below(nodes.logs[1]->tail()).ok());
    std::atomic<NodeId> source{0};
    nodes.open(3).on_needs_copy([&](NodeId leader) { source = leader; });
    CHECK(eventually([&] { return source == 1; }));

    const LogStart start = LogStart::decode(nodes.logs[1]->copy_start().encode()).value();
    nodes.logs[3].reset();
    RaftLogConfig copy = nodes.config(3);
    copy.journal.directory = "/copy";
    REQUIRE(RaftLog::begin_copy(nodes.files(3), system_clock(), copy, start, "/log").ok());
    CHECK(RaftFiles::open(nodes.files(3), "/copy").value().term() >= start.term);
    nodes.logs[3] =
        RaftLog::open(nodes.files(3), system_clock(), nodes.network.port(3), copy, [](const Error&) {}).value();
    const uint64_t offset = put(nodes.leader(), id, "new");
    CHECK(eventually([&] { return nodes.logs[3]->partitions()[id].end_offset == offset + 1; }));
}

TEST_CASE("a node that does not answer the next leader gets the same ever more rarely") {
    RaftNodes nodes;
    nodes.begin();
    const auto id = nodes.logs[1]->open_partition("t").value();
    nodes.network.cut(3, true);
    nodes.let_lead(2);
    REQUIRE(eventually([&] { return nodes.logs[2]->leads(); }));
    const std::string body(10'000, 'x');
    const std::vector<LogEntry> entries(100, {.partition = id, .time_ms = 1, .body = body});
    REQUIRE(nodes.logs[2]->commit(nodes.logs[2]->append(entries).value().back().index).ok());
    const uint64_t before = bytes_sent.value();
    const int64_t until_ms = system_clock().monotonic_ms() + 400;  // 40 heartbeats
    CHECK(eventually([&] { return system_clock().monotonic_ms() >= until_ms; }));
    CHECK(bytes_sent.value() - before < 10 << 20);
    nodes.network.cut(3, false);
    CHECK(eventually([&] { return all(*nodes.logs[3], id).size() == entries.size(); }));
}

TEST_CASE("a follower ends its segments also when entries come without a pause") {
    RaftNodes nodes(1'000);
    nodes.heartbeat_ms = 200;  // what is committed is told with the next entries
    nodes.begin();
    RaftLog& first = *nodes.logs[1];
    RaftLog& third = *nodes.logs[3];
    const auto id = first.open_partition("t").value();
    const std::string body(20'000, 'x');
    for (int i = 0; i < 20; ++i) {
        put(first, id, body);
        REQUIRE(eventually([&] { return third.tail() == first.tail(); }));
    }
    for (const journal::LogPart& part : third.parts())
        CHECK(part.used_bytes < 2 * nodes.journal.segment_bytes);
}

TEST_CASE("members go one after the other, and never from three to two") {
    RaftNodes nodes;
    nodes.begin();
    RaftLog& first = *nodes.logs[1];
    CHECK(first.members().size() == 3);
    CHECK(eventually([&] { return first.remove_member(3).error().code == Code::conflict; }));
    CHECK(first.remove_member(1).error().code == Code::conflict);
    nodes.join(4);
    CHECK(eventually([&] { return first.remove_member(3).ok(); }));
    CHECK(first.members().size() == 3);
    CHECK(nodes.logs[2]->remove_member(4).error().code == Code::unavailable);
}

TEST_CASE("a write without a majority is refused, and not there later") {
    RaftNodes nodes(200);
    nodes.begin();
    const auto id = nodes.leader().open_partition("t").value();
    put(nodes.leader(), id, "a");
    RaftLog& cut_off = nodes.leader();
    const NodeId number = cut_off.leadership().leader;
    nodes.network.cut(number, true);
    const LogEntry entry{.partition = id, .body = "lost"};
    const auto appended = cut_off.append({&entry, 1});
    RaftLog* next = nullptr;
    CHECK(eventually([&] {
        for (const auto& [node, log] : nodes.logs)
            if (node != number && log->leadership().open) next = log.get();
        return next != nullptr;
    }));
    put(*next, id, "b");
    nodes.network.cut(number, false);
    if (appended.ok()) CHECK(cut_off.commit(appended->back().index).error().code == Code::unavailable);
    CHECK(eventually([&] { return all(cut_off, id) == std::vector<std::string>{"a", "b"}; }));
}

TEST_CASE("a single node's directory becomes the first of a cluster, with what it has") {
    RaftNodes nodes;
    {
        const auto log = journal::SegmentLog::open(nodes.files(1), system_clock(), nodes.journal).value();
        put(*log, log->open_partition("t").value(), "before");
    }
    nodes.begin(2);
    const auto id = nodes.logs[1]->open_partition("t").value();
    put(*nodes.logs[1], id, "after");
    CHECK(all(*nodes.logs[1], id) == std::vector<std::string>{"before", "after"});
    // The other one has it in the copied stores.
    CHECK(eventually([&] { return all(*nodes.logs[2], id) == std::vector<std::string>{"after"}; }));
}

TEST_CASE("a damaged copy of the log does not take part") {
    RaftNodes nodes;
    nodes.begin();
    const auto id = nodes.logs[1]->open_partition("t").value();
    for (int i = 0; i < 10; ++i)
        put(*nodes.logs[1], id, std::string(1'000, 'x'));
    nodes.logs[2].reset();
    for (const std::string& name : nodes.files(2).list("/log").value())
        if (name.ends_with(".seg")) nodes.files(2).flip_bit("/log/" + name, 4096 + 2'500, 3);
    const auto opened = RaftLog::open(nodes.files(2), system_clock(), nodes.network.port(2), nodes.config(2));
    REQUIRE(!opened.ok());
    CHECK(opened.error().code == Code::corrupt);
}

TEST_CASE("a member's log becomes a single node's again, and then the first of another cluster, with what it has") {
    RaftNodes nodes;
    nodes.begin();
    const auto id = nodes.logs[1]->open_partition("t").value();
    put(*nodes.logs[1], id, "shared");
    CHECK(eventually([&] { return all(*nodes.logs[2], id) == std::vector<std::string>{"shared"}; }));
    nodes.logs[2].reset();
    for (const char* file : {"/log/raft-start", "/log/raft-vote"})
        REQUIRE(nodes.files(2).remove(file).ok());
    CHECK(!RaftLog::is_in_cluster(nodes.files(2), "/log"));
    auto alone = journal::SegmentLog::open(nodes.files(2), system_clock(), nodes.journal).value();
    put(*alone, id, "alone");
    CHECK(all(*alone, id) == std::vector<std::string>{"shared", "alone"});
    alone.reset();
    nodes.logs.clear();
    REQUIRE(RaftLog::found(nodes.files(2), system_clock(), nodes.config(2)).ok());
    nodes.open(2);
    put(nodes.leader(), id, "another's");
    CHECK(all(nodes.leader(), id) == std::vector<std::string>{"shared", "alone", "another's"});
}

#ifndef __SANITIZE_THREAD__  // it takes long there
TEST_CASE("what is older than raft remembers is forgotten, too") {
    RaftNodes nodes;
    nodes.begin(1);
    const auto id = nodes.logs[1]->open_partition("t").value();
    constexpr int BLOCKS = 20'000;  // of a part
    while (nodes.logs[1]->tail() < RaftTimes().entries_max + 2 * BLOCKS) {
        const std::vector<LogEntry> entries(BLOCKS, {.partition = id, .time_ms = 1, .body = "x"});
        const auto positions = nodes.logs[1]->append(entries).value();
        REQUIRE(nodes.logs[1]->commit(positions.back().index).ok());
    }
    RaftLog& log = nodes.open(1);  // it has saved a place to begin from, and remembers what is before it
    const uint64_t oldest = log.parts().front().end_index;
    REQUIRE(oldest + RaftTimes().entries_max < log.tail());
    const Status done = log.forget_below(oldest);
    CHECK_MESSAGE(done.ok(), (done.ok() ? "" : done.error().message));
    CHECK(log.parts().front().end_index > oldest);
}
#endif
