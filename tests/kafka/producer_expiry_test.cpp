#include "kafka/producer_expiry.h"

#include "base/settled_clock.h"
#include "support/kafka_broker.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::kafka;
using belfry::tests::KafkaBroker;

namespace {

constexpr int64_t DAY_MS = 86'400'000;

uint64_t first_batch_offset(Partition& partition, int64_t producer, int64_t now_ms) {
    const tests::NumberedBatch batch = tests::batch_of(producer, 0, 0, 1);
    Sent sent = partition.append(batch.bytes, batch.header, now_ms);
    sent.wait();
    CHECK(sent.fault == Fault::none);
    return sent.offset;
}

}  // namespace

TEST_CASE("producer state has a total limit, which evicts the oldest entries of the largest tenant") {
    KafkaBroker b;
    const TopicPtr small = b.broker->make_topic({.tenant = "small", .name = "a", .settings = {}}).value();
    const TopicPtr large = b.topic("a", 2);
    CHECK(first_batch_offset(*small->partitions[0], 100, b.clock.now_ms()) == 0);
    for (int64_t producer = 0; producer < 10; ++producer) {
        b.clock.advance_ms(1'000);
        for (const auto& partition : large->partitions)
            first_batch_offset(*partition, producer, b.clock.now_ms());
    }
    expire_producers(b.broker->all_topics(), b.clock.now_ms(), 9);
    CHECK(large->partitions[0]->producer_count() == 10);  // they may still retry
    b.clock.advance_ms(3'600'000);
    expire_producers(b.broker->all_topics(), b.clock.now_ms(), 21);
    CHECK(large->partitions[0]->producer_count() == 10);
    expire_producers(b.broker->all_topics(), b.clock.now_ms(), 9);
    CHECK(small->partitions[0]->producer_count() == 1);
    for (const auto& partition : large->partitions) {
        CHECK(partition->producer_count() == 4);
        CHECK(first_batch_offset(*partition, 6, b.clock.now_ms()) == 6);
    }
}

TEST_CASE("a clock jump expires neither producer state nor transactional IDs") {
    KafkaBroker b;
    SettledClock clock(b.clock, "", nullptr);
    b.broker.reset();
    b.broker = Broker::open(*b.queue, clock, b.config).value();
    const TransactionKey key{"default", "idle"};
    CHECK(Transactions(*b.broker).begin({key}, 1'000).fault == Fault::none);
    CHECK(first_batch_offset(*b.topic("a")->partitions[0], 1, clock.now_ms()) == 0);
    b.clock.jump_ms(30 * DAY_MS);
    b.broker.reset();  // writes a checkpoint
    b.broker = Broker::open(*b.queue, clock, b.config).value();
    Transactions(*b.broker).tick();
    CHECK(b.broker->transaction(key));
    CHECK(first_batch_offset(*b.topic("a")->partitions[0], 1, clock.now_ms()) == 0);
    b.broker.reset();
    b.broker = Broker::open(*b.queue, b.clock, b.config).value();
}
