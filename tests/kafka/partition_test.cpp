#include "kafka/record_reader.h"
#include "support/kafka_broker.h"

#include <doctest/doctest.h>

#include <random>

using namespace belfry;
using namespace belfry::kafka;
using belfry::tests::at;
using belfry::tests::batch_of;
using belfry::tests::KafkaBroker;
using belfry::tests::send;

TEST_CASE("a batch that is sent twice is stored once, before and after a restart") {
    KafkaBroker b;
    b.topic("a");
    for (const bool in_order : {true, false}) {
        CAPTURE(in_order);
        const TopicPtr topic = b.topic("a");
        Partition& p = *topic->partitions[0];
        const uint64_t begin = p.end();
        const int64_t id = b.broker->new_producer_id().value();
        CHECK(send(p, batch_of(id, 0, 0, 3)) == at(begin));
        CHECK(send(p, batch_of(id, 0, 3, 2)) == at(begin + 3));
        CHECK(send(p, batch_of(id, 0, 0, 3)) == at(begin));
        b.restart(in_order);
        const TopicPtr again = b.topic("a");
        Partition& q = *again->partitions[0];
        CHECK(send(q, batch_of(id, 0, 3, 2)) == at(begin + 3));
        CHECK(send(q, batch_of(id, 0, 5, 1)) == at(begin + 5));
        CHECK(q.end() == begin + 6);
        CHECK(b.broker->new_producer_id().value() > id);
    }
}

TEST_CASE("numbers that do not follow and older epochs are refused") {
    KafkaBroker b;
    Partition& p = *b.topic("a")->partitions[0];
    CHECK(send(p, batch_of(9, 1, 0, 2)) == at(0));
    CHECK(send(p, batch_of(9, 1, 5, 1)).first == Fault::out_of_order_sequence);
    CHECK(send(p, batch_of(9, 0, 2, 1)).first == Fault::invalid_producer_epoch);
    CHECK(send(p, batch_of(9, 2, 2, 1)).first == Fault::out_of_order_sequence);
    CHECK(send(p, batch_of(9, 2, 0, 1)) == at(2));
    for (int32_t i = 1; i < 8; ++i)
        CHECK(send(p, batch_of(9, 2, i, 1)) == at(static_cast<uint64_t>(i) + 2));
    CHECK(send(p, batch_of(9, 2, 0, 1)).first == Fault::out_of_order_sequence);  // too old to know where it is
    CHECK(send(p, batch_of(10, 0, INT32_MAX, 1)) == at(10));
    CHECK(send(p, batch_of(10, 0, 0, 1)) == at(11));  // numbers go round
}

TEST_CASE("what the disk refused may be sent again under the same number") {
    KafkaBroker b;
    Partition& p = *b.topic("a")->partitions[0];
    CHECK(send(p, batch_of(9, 0, 0, 1)) == at(0));
    b.disk->lose_next_commit = true;
    CHECK(send(p, batch_of(9, 0, 1, 1)).first != Fault::none);
    CHECK(send(p, batch_of(9, 0, 1, 1)) == at(1));
}

// Clients take "there already" for written: a batch that is sent again behind a later one would be lost.
TEST_CASE("a producer's first batch that the log refused has to come before the next one") {
    KafkaBroker b;
    Partition& p = *b.topic("a")->partitions[0];
    SUBCASE("when it was taken, and not written") {
        b.disk->lose_next_commit = true;
        CHECK(send(p, batch_of(9, 0, 0, 1)).first != Fault::none);
    }
    SUBCASE("at once") {
        p.lead(77);  // an epoch that the queue does not have
        CHECK(send(p, batch_of(9, 0, 0, 1)).first == Fault::not_enough_replicas);
        p.lead(0);
    }
    CHECK(send(p, batch_of(9, 0, 1, 1)).first == Fault::out_of_order_sequence);  // it was on its way already
    CHECK(send(p, batch_of(9, 0, 0, 1)) == at(0));
    CHECK(send(p, batch_of(9, 0, 1, 1)) == at(1));
}

TEST_CASE("records that were deleted stay so") {
    KafkaBroker b;
    const TopicPtr topic = b.topic("a");
    for (int i = 0; i < 3; ++i)
        (void)send(*topic->partitions[0], batch_of(-1, -1, -1, 1));
    CHECK(b.broker->delete_records(*topic, 0, 2).ok());
    CHECK(b.broker->delete_records(*topic, 0, 1).ok());
    b.restart(false);
    CHECK(b.topic("a")->partitions[0]->begin() == 2);
}

TEST_CASE("a topic gets no more partitions than all may have together") {
    KafkaBroker b;
    (void)b.topic("a");
    TopicInfo info = b.topic("b")->info;
    info.partitions = 10'000;
    CHECK(b.broker->change_topic(info).error().code == Code::exhausted);
    CHECK(b.topic("b")->partitions.size() == 1);
}

TEST_CASE("a seek by time finds the first record that is not earlier, whatever the order of timestamps") {
    constexpr int64_t MINUTE_MS = 60'000;
    std::mt19937 random(5);
    KafkaBroker b;
    std::vector<int64_t> times;  // by offset
    const auto put = [&](int64_t ahead_minutes_max) {
        for (int i = 0; i < 30; ++i) {
            b.clock.advance_ms(10 * MINUTE_MS);
            std::vector<BatchRecord> records(1 + random() % 4);
            for (BatchRecord& record : records) {
                const auto late_minutes = static_cast<int64_t>(random() % 300);
                record.timestamp_ms = b.clock.now_ms() + (ahead_minutes_max - late_minutes) * MINUTE_MS;
                times.push_back(record.timestamp_ms);
            }
            const std::string batch = make_batch(records);
            b.topic("a")->partitions[0]->append(batch, read_batch_header(batch), b.clock.now_ms()).wait();
        }
    };
    put(60);
    b.restart(true);
    put(200);
    CHECK(b.broker->delete_records(*b.topic("a"), 0, 5).ok());
    for (const int64_t known_ms : times) {
        for (const int64_t time_ms : {known_ms, known_ms + 1}) {
            const auto expected = std::find_if(times.begin() + 5, times.end(), [&](int64_t t) { return t >= time_ms; });
            const FoundTime found = find_time(*b.topic("a")->partitions[0], time_ms, false).value();
            REQUIRE(found.offset == expected - times.begin());
            CHECK(found.time_ms.has_value() == (expected != times.end()));
        }
    }
}

TEST_CASE("a seek by time for committed records stops at an open transaction") {
    KafkaBroker b;
    Partition& p = *b.topic("a")->partitions[0];
    const std::string batch = make_batch({{.timestamp_ms = 5, .key = "k", .value = "v", .headers = {}}}, {7, 0});
    p.append(batch, read_batch_header(batch), 1).wait();
    (void)send(p, batch_of(-1, -1, -1, 1, 9));
    CHECK(find_time(p, 9, false).value().offset == 1);
    const FoundTime committed = find_time(p, 9, true).value();
    CHECK(committed.offset == 0);
    CHECK_FALSE(committed.time_ms.has_value());
}

TEST_CASE("topics, their settings and positions of groups last; a topic that was removed begins anew") {
    KafkaBroker b;
    TopicInfo info = b.topic("a", 2)->info;
    info.partitions = 3;
    info.settings["retention.ms"] = "1000";
    CHECK(b.broker->change_topic(info).ok());
    const GroupKey group{"default", "g"};
    CHECK(b.broker->save_offsets(group, {{{info.id, 2}, {.offset = 5, .leader_epoch = 0, .metadata = "m"}}}).ok());
    (void)send(*b.broker->find("default", "a")->partitions[2], batch_of(-1, -1, -1, 4));
    b.restart(false);
    CHECK(b.broker->find("default", "a")->info.settings == info.settings);
    CHECK(b.broker->find("default", "a")->partitions.size() == 3);
    CHECK(b.broker->offsets_of(group).at({info.id, 2}).metadata == "m");
    CHECK(b.broker->find("other", "a") == nullptr);
    CHECK(b.broker->make_topic(info).error().code == Code::conflict);
    CHECK(b.broker->remove_topic("default", "a").ok());
    CHECK(b.broker->offsets_of(group).empty());
    CHECK(b.topic("a", 3)->partitions[2]->end() == 0);
    b.restart(true);
    CHECK(b.broker->find("default", "a")->info.id != info.id);
    CHECK_FALSE(b.broker->make_topic({.tenant = "default", .name = "a/b", .settings = {}}).ok());
    CHECK_FALSE(b.broker->make_topic({.tenant = "default", .name = "c", .settings = {{"no.such", "1"}}}).ok());
}

TEST_CASE("a batch that was overtaken by a later one is not acknowledged as a duplicate") {
    KafkaBroker b;
    Partition& p = *b.topic("a")->partitions[0];
    CHECK(send(p, batch_of(9, 0, 1, 1)) == at(0));  // sequence number 0 was rejected before it reached the partition
    CHECK(send(p, batch_of(9, 0, 0, 1)).first == Fault::out_of_order_sequence);
}

TEST_CASE("a follower wakes its readers when its stable end moves") {
    KafkaBroker b;
    Partition& p = *b.topic("a")->partitions[0];
    CHECK(send(p, batch_of(-1, -1, -1, 1)) == at(0));
    b.restart(true);
    Partition& follower = *b.topic("a")->partitions[0];
    CHECK(send(follower, batch_of(-1, -1, -1, 1)) == at(1));
    b.queue->close();  // its writer has woken the watches for the last time
    follower.follow();
    queue::Watch watch;
    follower.add_to(watch);
    (void)watch.wait(0);
    CHECK(follower.stable_end() == 1);
    CHECK(follower.catch_up(2).ok());
    CHECK(watch.wait(0));
    CHECK(follower.stable_end() == 2);
}
