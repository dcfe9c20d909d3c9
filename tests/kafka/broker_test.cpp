#include "journal/format.h"
#include "journal/segment_log.h"
#include "support/faulty_file.h"
#include "support/kafka_broker.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::kafka;
using belfry::tests::at;
using belfry::tests::batch_of;
using belfry::tests::KafkaBroker;

// All of them are saved in one record. When that was too large nothing left the log any more, until no topic took a record.
TEST_CASE("groups take no more room than can be saved, and those that are there go on") {
    KafkaBroker b;
    const PartitionKey place{b.topic("a")->info.id, 0};
    const std::string metadata(4 << 20, 'x');
    const auto save = [&](int group, int64_t offset) {
        return b.broker->save_offsets({"default", std::to_string(group)},
                                      {{place, {.offset = offset, .metadata = metadata}}});
    };
    int groups = 0;
    Status saved = save(0, 1);
    while (saved.ok() && groups < 20)
        saved = save(++groups, 1);
    REQUIRE_FALSE(saved.ok());
    CHECK(saved.error().code == Code::exhausted);
    CHECK(b.broker->is_state_full());
    CHECK(save(0, 2).ok());
    b.restart(true);
    CHECK(b.broker->offsets_of({"default", "0"}).at(place).offset == 2);
    CHECK(b.broker->offsets_of({"default", std::to_string(groups - 1)}).at(place).offset == 1);
    CHECK_FALSE(save(groups, 1).ok());
    CHECK(b.broker->forget_group({"default", "1"}).ok());
    b.broker->tick();
    CHECK_FALSE(b.broker->is_state_full());
    CHECK(save(groups, 1).ok());
}

TEST_CASE("a position more does not make all that the broker remembers be written anew") {
    KafkaBroker b;
    b.disk->part_bytes = 64 << 20;
    b.fill("a", 2 << 20);
    b.queue->start_retention();
    const PartitionKey place{b.topic("a")->info.id, 0};
    const uint32_t changes = b.queue->open_topic("belfry").value();
    const uint64_t end = b.queue->end_offset(changes);
    for (int i = 0; i < 5; ++i) {
        CHECK(b.broker->save_offsets({"default", "g"}, {{place, {.offset = i, .metadata = ""}}}).ok());
        b.queue->housekeep_now();
        b.broker->tick();
    }
    CHECK(b.queue->end_offset(changes) == end + 5);
}

TEST_CASE("a start knows what many producers have sent") {
    constexpr int64_t COUNT = 30'000;  // more than one record holds
    KafkaBroker b;
    Sent last;
    for (int64_t id = 0; id < COUNT; ++id) {
        const auto batch = batch_of(id, 0, 0, 1);
        last = b.topic("a")->partitions[0]->append(batch.bytes, batch.header, b.clock.now_ms());
    }
    last.wait();
    CHECK(last.offset == COUNT - 1);
    b.restart(true);
    for (const int64_t id : {int64_t{0}, COUNT / 2, COUNT - 1})
        CHECK(send(*b.topic("a")->partitions[0], batch_of(id, 0, 0, 1)) == at(static_cast<uint64_t>(id)));
}

TEST_CASE("disk pressure deletes no topic records, and a full disk rejects producers but not a deletion") {
    KafkaBroker b;
    b.fill("a", 2 << 20);
    b.settings.disk_low_ratio = 0;
    b.restart(true);
    const auto housekeep = [&] {
        b.queue->start_retention();
        b.queue->housekeep_now();
        b.broker->tick();
        b.queue->housekeep_now();
    };
    housekeep();
    REQUIRE(b.queue->snapshot().disk_guard == queue::DiskGuard::low);
    CHECK(b.topic("a")->partitions[0]->begin() == 0);
    CHECK(send(*b.topic("a")->partitions[0], batch_of(-1, -1, -1, 1)) == at(64));

    b.settings.disk_full_ratio = 0;
    b.restart(true);
    housekeep();
    CHECK(b.topic("a")->partitions[0]->begin() == 0);
    CHECK(send(*b.topic("a")->partitions[0], batch_of(-1, -1, -1, 1)).first == Fault::not_enough_replicas);
    CHECK(b.broker->save_offsets({"default", "g"}, {{{b.topic("a")->info.id, 0}, {.offset = 1, .metadata = ""}}}).ok());
    CHECK(b.broker->remove_topic("default", "a").ok());
    housekeep();
    CHECK(b.queue->snapshot().log_used_bytes < 1 << 20);
}

TEST_CASE("a topic can be deleted when the disk reserve is used up, and frees its space") {
    KafkaBroker b;
    b.fill("a", 2 << 20);
    b.settings.disk_reserve_bytes = 1ULL << 50;
    b.restart(true);
    b.queue->start_retention();
    b.queue->housekeep_now();
    CHECK(
        !b.broker->save_offsets({"default", "g"}, {{{b.topic("a")->info.id, 0}, {.offset = 1, .metadata = ""}}}).ok());
    REQUIRE(b.broker->remove_topic("default", "a").ok());
    b.queue->housekeep_now();
    b.broker->tick();
    b.queue->housekeep_now();
    CHECK(b.queue->snapshot().log_used_bytes < 1 << 20);
}

TEST_CASE("a topic that exceeds the log's partition limit is not saved, and does not prevent a start") {
    tests::FaultyFileSystem files(1);
    ManualClock clock{1'700'000'000'000};
    const auto queue = queue::Queue::open(journal::SegmentLog::open(files, clock, {.directory = "/log"}).value(), clock,
                                          {.own_topics = false, .disk_reserve_bytes = 0})
                           .value();
    auto broker = Broker::open(*queue, clock, {}).value();
    TopicInfo grown = broker->make_topic({.tenant = "default", .name = "a", .settings = {}}).value()->info;
    REQUIRE(queue->open_topic("deleted", journal::PARTITIONS_MAX - 3).ok());
    grown.partitions = 2;
    const TopicInfo added{.id = grown.id + 1, .tenant = "default", .name = "b", .settings = {}};
    CHECK(broker->change_topic(grown).error().code == Code::exhausted);
    CHECK(broker->make_topic(added).error().code == Code::exhausted);
    broker.reset();
    for (const TopicInfo& saved : {grown, added}) {  // as the previous release left them
        Change change;
        change.topic = saved;
        CHECK(queue->append({.topic = queue->open_topic("belfry").value(), .payload = encode(change)})->wait().ok());
    }
    broker = Broker::open(*queue, clock, {}).value();
    CHECK(broker->find("default", "a")->partitions.size() == 1);
    CHECK(broker->find("default", "b") == nullptr);
}

TEST_CASE("a rejected tenant is also rejected in the topics and partitions that it adds") {
    KafkaBroker b;
    const auto produce = [](Partition& partition) {
        return tests::send(partition, tests::batch_of(-1, -1, -1, 1)).first;
    };
    b.broker->reject_tenants({"shop"});
    TopicInfo info = b.broker->find_or_make("shop", "a").value()->info;
    CHECK(produce(*b.broker->find("shop", "a")->partitions[0]) == Fault::not_enough_replicas);
    ++info.partitions;
    REQUIRE(b.broker->change_topic(info).ok());
    const TopicPtr grown = b.broker->find("shop", "a");
    CHECK(produce(*grown->partitions.back()) == Fault::not_enough_replicas);
    CHECK(produce(*b.topic("a")->partitions[0]) == Fault::none);
    b.broker->reject_tenants({});
    CHECK(produce(*grown->partitions.back()) == Fault::none);
}

TEST_CASE("one corrupt record of the broker's state loses no topic, and brings back no deleted one") {
    for (const bool is_checkpoint : {false, true}) {
        CAPTURE(is_checkpoint);
        KafkaBroker b;
        b.fill("precious", 1);
        b.fill("deleted", 1);
        const uint32_t deleted_id = b.topic("deleted")->info.id;
        REQUIRE(b.broker->remove_topic("default", "deleted").ok());
        Change deletion;
        deletion.topic_gone = deleted_id;
        b.stop(is_checkpoint);
        const auto names_topic = [](const auto& block) {
            return block.partition != 0 && (block.flags & journal::LogEntry::FILLER) == 0 &&
                   block.body->find("precious") != std::string::npos;
        };
        b.corrupt_first(names_topic);
        if (is_checkpoint) {  // the records before a checkpoint are trimmed in time
            b.corrupt_first(names_topic);
            b.corrupt_first(names_topic);
        }
        b.corrupt_first([&](const auto& block) { return *block.body == encode(deletion); });
        b.start();
        const TopicPtr topic = b.broker->find("default", "precious");
        REQUIRE(topic);
        CHECK(topic->partitions[0]->read(0, 1).value().size() == 1);
        CHECK_FALSE(b.broker->find("default", "deleted"));
    }
}

TEST_CASE("a restored broker does not reissue the producer IDs that were issued after the backup") {
    tests::KafkaBroker original;
    tests::KafkaBroker restored;  // from a backup of the empty broker
    const int64_t issued = original.broker->new_producer_id().value();
    restored.clock.advance_ms(1'000);
    CHECK(restored.broker->new_producer_id().value() > issued);
}
