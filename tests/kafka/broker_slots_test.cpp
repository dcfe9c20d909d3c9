// Topics that are created when the log's partition table is full.
#include "kafka/record_reader.h"
#include "support/kafka_cluster.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::kafka;
using belfry::tests::at;
using belfry::tests::batch_of;
using belfry::tests::send;

namespace {

using Offsets = std::vector<int64_t>;

Offsets offsets_of(const Partition& partition) {
    Offsets out;
    CHECK(read_records(partition, {}, [&](const BatchRecord& record) {
              out.push_back(record.offset);
              return true;
          }).ok());
    return out;
}

/// The table is full, and the four slots of a deleted topic are free. Each has five records of that topic.
struct FullTable : tests::KafkaBroker {
    TopicPtr deleted = topic("deleted", 4);

    FullTable() {
        for (const auto& partition : deleted->partitions)
            CHECK(send(*partition, batch_of(-1, -1, -1, 5)) == at(0));
        CHECK(broker->remove_topic("default", "deleted").ok());
        disk->partitions_max = disk->table.size();
    }
    void housekeep() const {
        queue->start_retention();
        queue->housekeep_now();
        broker->tick();
        queue->housekeep_now();
    }
};

}  // namespace

TEST_CASE("slots: topics can be created and deleted without end, and each starts empty at offset 0") {
    FullTable b;
    for (int round = 0; round < 6; ++round) {
        CAPTURE(round);
        for (const TopicPtr topic = b.topic("a", 3); const auto& partition : topic->partitions) {
            CHECK(partition->end() == 0);
            CHECK(offsets_of(*partition).empty());
            CHECK(send(*partition, batch_of(7, 0, 0, 2)) == at(0));
        }
        if (round % 3 > 0) b.restart(round % 3 == 1);
        for (const TopicPtr topic = b.topic("a"); const auto& partition : topic->partitions) {
            CHECK(send(*partition, batch_of(7, 0, 0, 2)) == at(0));  // a retry
            CHECK(send(*partition, batch_of(7, 0, 2, 1)) == at(2));
            CHECK(send(*partition, batch_of(7, 0, 2, 1)) == at(2));
            CHECK(partition->begin() == 0);
            CHECK(offsets_of(*partition) == Offsets{0, 1, 2});
        }
        CHECK(b.broker->remove_topic("default", "a").ok());
    }
}

TEST_CASE("slots: live topics never share one, also when they grow") {
    FullTable b;
    TopicInfo grown = b.topic("a")->info;
    (void)b.topic("b", 2);
    b.restart(false);
    grown.partitions = 2;
    CHECK(b.broker->change_topic(grown).ok());
    CHECK(b.broker->make_topic({.tenant = "default", .name = "c", .settings = {}}).error().code == Code::exhausted);
    b.restart(true);
    CHECK(b.broker->find("default", "c") == nullptr);
    for (const char* name : {"a", "b"}) {
        REQUIRE(b.topic(name)->partitions.size() == 2);
        for (const TopicPtr topic = b.topic(name); const auto& partition : topic->partitions)
            CHECK(send(*partition, batch_of(-1, -1, -1, 1)) == at(0));
    }
}

TEST_CASE("slots: a request that still holds the deleted topic cannot read, write or expire its successor") {
    FullTable b;
    b.fill("a", 256 << 10);
    Partition& stale = *b.deleted->partitions[0];
    REQUIRE(stale.slot_id() == b.topic("a")->partitions[0]->slot_id());
    CHECK(offsets_of(stale).empty());
    CHECK(send(stale, batch_of(-1, -1, -1, 1)).first == Fault::unknown_topic_or_partition);
    stale.set_begin(stale.end());
    stale.keep(0, queue::Expiry::by_time);
    b.housekeep();
    b.restart(false);
    b.housekeep();
    CHECK(offsets_of(*b.topic("a")->partitions[0]).size() == 8);
}

TEST_CASE("slots: retention, seeking by time and transactions use the new topic's offsets") {
    FullTable b;
    Partition& partition = *b.topic("a")->partitions[0];
    CHECK(send(partition, batch_of(-1, -1, -1, 2, 10)) == at(0));
    b.clock.advance_ms(b.config.retention_ms);
    const std::string batch = make_batch({{.key = std::nullopt, .value = "aborted", .headers = {}}}, {7, 0});
    CHECK(send(partition, {batch, read_batch_header(batch)}) == at(2));
    CHECK(partition.stable_end() == 2);
    CHECK(partition.end_transaction(7, 0, false, 1).ok());
    CHECK(send(partition, batch_of(-1, -1, -1, 1, 20)) == at(4));
    CHECK(offsets_of(partition) == Offsets{0, 1, 4});
    CHECK(find_time(partition, 15, true).value().offset == 4);
    b.clock.advance_ms(1);
    b.housekeep();
    CHECK(partition.begin() == 2);
    b.restart(false);
    CHECK(offsets_of(*b.topic("a")->partitions[0]) == Offsets{4});
}

TEST_CASE("slots: a follower switches a slot to its new topic, and serves it after a failover") {
    tests::KafkaCluster b;
    const TopicPtr old = b.all[1].broker->make_topic({.tenant = "default", .name = "a", .settings = {}}).value();
    CHECK(send(b.partition(1), batch_of(-1, -1, -1, 5)) == at(0));
    Broker& follower = *b.all[2].broker;
    REQUIRE(tests::eventually([&] {
        return follower.take_news().ok() && follower.find("default", "a") && b.partition(2).stable_end() == 5;
    }));
    const TopicPtr stale = follower.find("default", "a");
    CHECK(b.all[1].broker->remove_topic("default", "a").ok());
    Change change;  // as a leader with a full table writes it
    change.topic = TopicInfo{.id = old->info.id + 1,
                             .tenant = "default",
                             .name = "a",
                             .settings = {},
                             .reused = {{old->partitions[0]->slot_id(), 5}}};
    queue::Queue& queue = *b.all[1].queue;
    CHECK(queue.append({.topic = queue.open_topic("belfry").value(), .payload = encode(change)})->wait().ok());
    b.lead(3);
    CHECK(send(b.partition(3), batch_of(7, 0, 0, 2)) == at(0));
    b.lead(2);
    CHECK(send(b.partition(2), batch_of(7, 0, 0, 2)) == at(0));
    CHECK(offsets_of(b.partition(2)) == Offsets{0, 1});
    CHECK(offsets_of(*stale->partitions[0]).empty());
}
