// Queues on a Raft log.
#include "support/queue_calls.h"
#include "support/raft_nodes.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::queue;
using namespace belfry::queue::testing;

TEST_CASE("a queue whose node follows gives its consumers what the leader's queue takes, and takes over") {
    tests::RaftNodes nodes;
    nodes.begin();
    auto open = [&](cluster::NodeId node) {
        return Queue::open(std::move(nodes.logs[node]), system_clock(), {.disk_reserve_bytes = 0}).value();
    };
    cluster::RaftLog& first_log = *nodes.logs[1];
    auto first = open(1);
    put(*first, Topic::metrics, "a");
    auto second = open(2);
    auto reader = consume(*second, Topic::metrics, 0);
    put(*first, Topic::metrics, "b");
    const uint32_t mine = first->open_topic("mine", 2).value();
    Append record;
    record.topic = mine;
    record.partition = 1;
    record.payload = "c";
    CHECK(first->append(std::move(record)).value().wait().value() == 0);

    std::vector<std::string> got;
    CHECK(tests::eventually([&] {
        for (const RecordPtr& r : reader->poll(10).value())
            got.emplace_back(r->payload);
        return got.size() == 2;
    }));
    CHECK(got == std::vector<std::string>{"a", "b"});
    CHECK(tests::eventually([&] { return second->partition_count(mine) == 2 && second->end_offset(mine, 1) == 1; }));
    CHECK(second->append(Topic::metrics, "x").error().code == Code::unavailable);
    CHECK(second->accepting().error().code == Code::unavailable);

    const uint64_t epoch = first->epoch();
    REQUIRE(first_log.move_leadership(2).ok());
    CHECK(tests::eventually([&] { return second->accepting().ok(); }));
    CHECK(second->epoch() > epoch);
    CHECK(put(*second, Topic::metrics, "d") == 2);
    CHECK(tests::eventually([&] { return first->end_offset(0) == 3; }));
    CHECK(!first->accepting().ok());
}

TEST_CASE("a follower keeps flushed records only while a replica or the next leader needs them") {
    tests::RaftNodes nodes;
    nodes.begin();
    const auto& log = *nodes.logs[2];
    ManualClock clock{system_clock().now_ms()};
    const QueueConfig config{.disk_low_ratio = 1, .disk_reserve_bytes = 0, .trim_bytes = 1 << 10};
    const auto leader = Queue::open(std::move(nodes.logs[1]), clock, config).value();
    REQUIRE(tests::eventually([&] { return log.partitions().size() > BUILT_IN_TOPIC_COUNT; }));
    const auto follower = Queue::open(std::move(nodes.logs[2]), clock, config).value();
    const auto fill = [&] {
        for (int i = 0; i < 4; ++i)
            put(*leader, Topic::metrics, std::string(40 << 10, 'x'));
        REQUIRE(tests::eventually([&] { return follower->end_offset(0) == leader->end_offset(0); }));
    };
    const auto await_replicas = [&] {
        REQUIRE(tests::eventually([&] { return log.replicated_below() == log.tail(); }));
    };
    const auto begin = [&] {
        follower->start_retention();
        follower->housekeep_now();
        return follower->begin_offset(0);
    };
    const auto is_trimmed = [&] { return tests::eventually([&] { return begin() == follower->end_offset(0); }); };

    SUBCASE("a replica that is down") {
        nodes.logs[3].reset();
        fill();
        CHECK(begin() == 0);
        SUBCASE("until it has caught up") {
            nodes.open(3);
        }
        SUBCASE("for a limited time") {
            clock.advance_ms(2 * config.catch_up_ms);
        }
        CHECK(is_trimmed());
    }
    SUBCASE("a hold") {
        follower->hold_for_failover(0, "reader", {.from = 0});
        fill();
        await_replicas();
        CHECK(begin() == 0);
        follower->hold_for_failover(0, "reader", {.from = 0, .keep_bytes = 1});
        CHECK(begin() > 0);
        CHECK(begin() < 4);
        follower->hold_for_failover(0, "reader", {.from = 4});
        CHECK(is_trimmed());
    }
    SUBCASE("a forwarder on the leader") {
        fill();
        REQUIRE(leader->save_position({.group = "forward", .offset = 0}).value().wait().ok());
        REQUIRE(tests::eventually([&] { return !follower->positions_of("forward").empty(); }));
        fill();
        await_replicas();
        CHECK(begin() == 0);
        REQUIRE(leader->save_position({.group = "forward", .offset = 8}).value().wait().ok());
        leader->start_retention();
        CHECK(tests::eventually([&] {
            leader->housekeep_now();
            return begin() == 8;
        }));
    }
}

TEST_CASE("a store that is ahead of a log that nodes share waits for it") {
    tests::RaftNodes nodes;
    nodes.begin();
    const auto q = Queue::open(std::move(nodes.logs[1]), system_clock(), {.disk_reserve_bytes = 0}).value();
    put(*q, Topic::metrics, "a");
    const auto c = consume(*q, Topic::metrics, 2);
    CHECK(put(*q, Topic::metrics, "b") == 1);
    CHECK(c->poll(0).value().empty());
    CHECK(put(*q, Topic::metrics, "c") == 2);
    CHECK(drain(*c) == std::vector<std::string>{"c"});
}
