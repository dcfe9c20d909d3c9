#include "journal/stats.h"
#include "kafka/record_reader.h"
#include "kafka/transaction_scan.h"
#include "support/kafka_broker.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::kafka;
using belfry::tests::KafkaBroker;

namespace {

const TransactionKey KEY{"default", "till"};
const GroupKey GROUP{"default", "g"};

void put(Partition& partition, const Transactions::Producer& producer, int32_t sequence) {
    BatchHeader header;
    std::string batch = make_batch({{.timestamp_ms = 1, .key = std::nullopt, .value = "x", .headers = {}}});
    batch[22] = 16;
    set_le(batch.data() + 43, __builtin_bswap64(static_cast<uint64_t>(producer.id)));
    set_le(batch.data() + 51, __builtin_bswap16(static_cast<uint16_t>(producer.epoch)));
    set_le(batch.data() + 53, __builtin_bswap32(static_cast<uint32_t>(sequence)));
    header = read_batch_header(batch);
    Sent sent = partition.append(batch, header, 1'700'000'000'000);
    sent.wait();
    CHECK(sent.fault == Fault::none);
}

Transactions::Producer begin(Transactions& all) {
    const Transactions::Begun begun = all.begin({KEY}, 60'000);
    REQUIRE(begun.fault == Fault::none);
    return {KEY, begun.id, begun.epoch};
}

}  // namespace

TEST_CASE("readers of committed records see a transaction when it is committed, and never one that is cancelled") {
    KafkaBroker b;
    const TopicPtr topic = b.topic("a");
    Partition& p = *topic->partitions[0];
    Transactions all(*b.broker);
    const Transactions::Producer producer = begin(all);
    CHECK(all.begin_write(producer, {{topic->info.id, 0}}).fault() == Fault::invalid_transaction_state);
    CHECK(all.add_partitions(producer, {{topic->info.id, 0}}) == Fault::none);
    CHECK(all.begin_write(producer, {{topic->info.id, 0}}).fault() == Fault::none);
    put(p, producer, 0);
    put(p, producer, 1);
    CHECK(all.add_offsets(producer, GROUP, {{{topic->info.id, 0}, {.offset = 2, .metadata = ""}}}) == Fault::none);
    CHECK(p.stable_end() == 0);
    CHECK(b.broker->offsets_of(GROUP).empty());
    CHECK(all.undecided(GROUP) == std::set<PartitionKey>{{topic->info.id, 0}});
    CHECK(all.end(producer, true) == Fault::none);
    CHECK(p.stable_end() == 3);  // with its end
    CHECK(b.broker->offsets_of(GROUP).at({topic->info.id, 0}).offset == 2);
    CHECK(all.undecided(GROUP).empty());
    CHECK(all.end(producer, true) == Fault::none);  // the answer was lost
    CHECK(all.end(producer, false) == Fault::invalid_transaction_state);

    CHECK(all.add_partitions(producer, {{topic->info.id, 0}}) == Fault::none);
    put(p, producer, 2);
    CHECK(all.add_offsets(producer, GROUP, {{{topic->info.id, 0}, {.offset = 9, .metadata = ""}}}) == Fault::none);
    CHECK(all.end(producer, false) == Fault::none);
    CHECK(p.stable_end() == 5);
    CHECK(b.broker->offsets_of(GROUP).at({topic->info.id, 0}).offset == 2);
    REQUIRE(p.aborted(0, 5).size() == 1);
    CHECK(p.aborted(0, 5)[0].first == 3);
    CHECK(p.aborted(0, 3).empty());
}

TEST_CASE("a restart finishes what was decided, and keeps what is open") {
    for (const bool in_order : {true, false}) {
        CAPTURE(in_order);
        KafkaBroker b;
        const uint32_t id = b.topic("a")->info.id;
        Transactions::Producer producer;
        {
            Transactions all(*b.broker);
            producer = begin(all);
            CHECK(all.add_partitions(producer, {{id, 0}}) == Fault::none);
            put(*b.topic("a")->partitions[0], producer, 0);
            TransactionInfo decided = b.broker->transactions().at(KEY);
            decided.stage = TransactionInfo::Stage::committing;  // and there it was killed
            CHECK(b.broker->save_transaction(KEY, decided).ok());
        }
        b.restart(in_order);
        {
            Transactions all(*b.broker);
            CHECK(b.topic("a")->partitions[0]->stable_end() == 2);
            CHECK(all.end(producer, true) == Fault::none);
            CHECK(all.add_partitions(producer, {{id, 0}}) == Fault::none);
            put(*b.topic("a")->partitions[0], producer, 1);
        }
        b.restart(in_order);
        Transactions all(*b.broker);
        CHECK(b.topic("a")->partitions[0]->stable_end() == 2);
        CHECK(all.end(producer, false) == Fault::none);
        CHECK(b.topic("a")->partitions[0]->stable_end() == 4);
        CHECK(b.topic("a")->partitions[0]->aborted(0, 4).size() == 1);
    }
}

TEST_CASE("a producer that starts again, or takes too long, shuts the one before out") {
    KafkaBroker b;
    const TopicPtr topic = b.topic("a");
    Transactions all(*b.broker);
    const Transactions::Producer first = begin(all);
    CHECK(all.add_partitions(first, {{topic->info.id, 0}}) == Fault::none);
    put(*topic->partitions[0], first, 0);
    const Transactions::Producer second = begin(all);
    CHECK(second.id == first.id);
    CHECK(topic->partitions[0]->stable_end() == 2);
    CHECK(all.end(first, true) == Fault::invalid_producer_epoch);
    CHECK(all.begin(first, 1'000).fault == Fault::producer_fenced);
    CHECK(all.add_partitions(second, {{topic->info.id, 0}}) == Fault::none);
    put(*topic->partitions[0], second, 0);
    all.tick();
    CHECK(topic->partitions[0]->stable_end() == 2);
    b.clock.advance_ms(60'001);
    all.tick();
    CHECK(topic->partitions[0]->stable_end() == 4);
    CHECK(all.end(second, true) == Fault::invalid_producer_epoch);
}

TEST_CASE("a producer that asks for its next epoch again, for the answer was lost, gets the same") {
    KafkaBroker b;
    Transactions all(*b.broker);
    const Transactions::Producer first = begin(all);
    const Transactions::Begun next = all.begin(first, 60'000);
    CHECK(next.epoch == first.epoch + 1);
    const Transactions::Begun again = all.begin(first, 60'000);
    CHECK(again.fault == Fault::none);
    CHECK(again.epoch == next.epoch);
    CHECK(all.end_and_renew(first, false).fault == Fault::producer_fenced);
    CHECK(all.add_partitions({KEY, next.id, next.epoch}, {}) == Fault::none);
    CHECK(all.begin(first, 60'000).fault == Fault::producer_fenced);
}

TEST_CASE("programs that wait for one transaction to end open the next one after each other") {
    KafkaBroker b;
    Transactions all(*b.broker);
    const Transactions::Begun first = all.open(KEY, 60'000);
    CHECK(first.fault == Fault::none);
    CHECK(all.open(KEY, 60'000).fault == Fault::concurrent_transactions);
    CHECK(all.end_and_renew({KEY, first.id, first.epoch}, true).fault == Fault::none);
    CHECK(all.open(KEY, 60'000).fault == Fault::none);
    CHECK(all.open(KEY, 60'000).fault == Fault::concurrent_transactions);
}

// Bufstream and Kafka itself let a late batch land behind the end of its transaction, where the next one took it along.
TEST_CASE("a transaction does not end while a batch of it is being written, and takes none afterwards") {
    KafkaBroker b;
    const PartitionKey place{b.topic("a")->info.id, 0};
    Partition& p = *b.topic("a")->partitions[0];
    Transactions all(*b.broker);
    const Transactions::Producer producer = begin(all);
    CHECK(all.add_partitions(producer, {place}) == Fault::none);
    b.clock.advance_ms(60'001);
    {
        const Transactions::Writing writing = all.begin_write(producer, {place});
        CHECK(writing.fault() == Fault::none);
        all.tick();  // it is late, but has to wait
        put(p, producer, 0);
    }
    all.tick();
    CHECK(p.stable_end() == 2);
    CHECK(p.aborted(0, 2).size() == 1);
    CHECK(all.begin_write(producer, {place}).fault() != Fault::none);
}

TEST_CASE("one partition of a transaction ends alone, also when the server is killed in between") {
    KafkaBroker b;
    const uint32_t id = b.topic("a", 2)->info.id;
    const auto end_of = [&](size_t partition) { return b.topic("a")->partitions[partition]->stable_end(); };
    Transactions::Producer producer;
    {
        Transactions all(*b.broker);
        producer = begin(all);
        CHECK(all.add_partitions(producer, {{id, 0}, {id, 1}}) == Fault::none);
        put(*b.topic("a")->partitions[0], producer, 0);
        put(*b.topic("a")->partitions[1], producer, 0);
        CHECK(all.end_partitions(producer, {{id, 0}}, true) == Fault::none);
        CHECK(end_of(0) == 2);
        CHECK(end_of(1) == 0);
        CHECK(all.begin_write(producer, {{id, 0}}).fault() == Fault::invalid_transaction_state);
        CHECK(all.end_partitions(producer, {{id, 0}}, true) == Fault::none);  // a retry
        CHECK(all.end_partitions(producer, {{id, 0}}, false) == Fault::invalid_transaction_state);
        TransactionInfo decided = b.broker->transaction(KEY).value();
        decided.ending = {{id, 1}};
        decided.ending_committed = false;  // and there it was killed
        CHECK(b.broker->save_transaction(KEY, decided).ok());
    }
    b.restart(false);
    Transactions all(*b.broker);
    CHECK(end_of(1) == 2);
    CHECK(b.topic("a")->partitions[1]->aborted(0, 2).size() == 1);
    CHECK(all.end(producer, true) == Fault::none);
}

// Jepsen found this in Bufstream and in Kafka itself.
TEST_CASE("a request to end a transaction that comes late does not end the next one") {
    KafkaBroker b;
    const PartitionKey place{b.topic("a")->info.id, 0};
    Partition& p = *b.topic("a")->partitions[0];
    Transactions all(*b.broker);
    const Transactions::Producer first = begin(all);
    CHECK(all.add_partitions(first, {place}) == Fault::none);
    put(p, first, 0);
    for (int answer = 0; answer < 2; ++answer) {  // the first one was lost
        const Transactions::Begun next = all.end_and_renew(first, true);
        CHECK(next.fault == Fault::none);
        CHECK(next.id == first.id);
        CHECK(next.epoch == first.epoch + 1);
    }
    CHECK(all.end_and_renew(first, false).fault == Fault::invalid_transaction_state);
    CHECK(all.add_partitions(first, {place}) == Fault::invalid_producer_epoch);

    const Transactions::Producer second{KEY, first.id, static_cast<int16_t>(first.epoch + 1)};
    CHECK(all.add_partitions(second, {place}) == Fault::none);
    put(p, second, 0);
    for (const bool committed : {true, false})
        CHECK(all.end_and_renew(first, committed).fault == Fault::producer_fenced);
    CHECK(p.stable_end() == 2);
    CHECK(all.end_and_renew(second, false).fault == Fault::none);
    CHECK(p.stable_end() == 4);
    CHECK(p.aborted(0, 4).size() == 1);
}

TEST_CASE("who cancels a transaction of which nothing arrived gets the next epoch, and nobody commits one") {
    KafkaBroker b;
    Transactions all(*b.broker);
    Transactions::Producer producer = begin(all);
    CHECK(all.end_and_renew(producer, true).fault == Fault::invalid_transaction_state);
    for (int i = 0; i < 2; ++i) {
        const Transactions::Begun next = all.end_and_renew(producer, false);
        CHECK(next.fault == Fault::none);
        CHECK(next.epoch == producer.epoch + 1);
        producer.epoch = next.epoch;
    }
    CHECK(all.add_offsets(producer, GROUP, {}) == Fault::invalid_transaction_state);  // a late one opens nothing
}

TEST_CASE("a producer goes on under another number behind its last epoch") {
    KafkaBroker b;
    const PartitionKey place{b.topic("a")->info.id, 0};
    Transactions::Producer last{KEY, 77, INT16_MAX};
    CHECK(b.broker
              ->save_transaction(
                  KEY,
                  {.producer_id = last.id, .epoch = last.epoch, .timeout_ms = 60'000, .changed_ms = b.clock.now_ms()})
              .ok());
    b.restart(true);
    Transactions all(*b.broker);
    CHECK(all.add_partitions(last, {place}) == Fault::none);
    put(*b.topic("a")->partitions[0], last, 0);
    const Transactions::Begun next = all.end_and_renew(last, true);
    CHECK(next.fault == Fault::none);
    CHECK(next.id != last.id);
    CHECK(next.epoch == 0);
    CHECK(b.topic("a")->partitions[0]->stable_end() == 2);
    CHECK(all.end_and_renew(last, true).id == next.id);
    CHECK(all.end_and_renew({KEY, next.id, 0}, false).epoch == 1);
    CHECK(all.end_and_renew(last, true).fault == Fault::invalid_producer_id_mapping);
}

TEST_CASE(
    "a killed server gives the next epoch with the end that it finishes, and none when an older one had decided it") {
    for (const bool renews : {true, false}) {
        CAPTURE(renews);
        KafkaBroker b;
        const PartitionKey place{b.topic("a")->info.id, 0};
        Transactions::Producer producer;
        {
            Transactions all(*b.broker);
            producer = begin(all);
            CHECK(all.add_partitions(producer, {place}) == Fault::none);
            put(*b.topic("a")->partitions[0], producer, 0);
            TransactionInfo decided = b.broker->transaction(KEY).value();
            decided.stage = TransactionInfo::Stage::committing;
            decided.renews = renews;
            if (renews) decided.ended_id = producer.id;
            if (renews) decided.ended_epoch = producer.epoch;
            CHECK(b.broker->save_transaction(KEY, decided).ok());
        }
        b.restart(false);
        Transactions all(*b.broker);
        CHECK(b.topic("a")->partitions[0]->stable_end() == 2);
        CHECK(all.end(producer, true) == (renews ? Fault::invalid_producer_epoch : Fault::none));
        const Transactions::Begun again = all.end_and_renew(producer, true);
        CHECK(again.fault == (renews ? Fault::none : Fault::invalid_transaction_state));
        if (renews) CHECK(again.epoch == producer.epoch + 1);
    }
}

TEST_CASE("a marker has the producer's next epoch, and fences the ended one in each partition") {
    KafkaBroker b;
    const TopicPtr topic = b.topic("a", 40);
    Transactions all(*b.broker);
    const Transactions::Producer producer = begin(all);
    for (uint32_t i = 0; i < 40; ++i) {
        CHECK(all.add_partitions(producer, {{topic->info.id, i}}) == Fault::none);
        put(*topic->partitions[i], producer, 0);
    }
    const int16_t next = all.end_and_renew(producer, true).epoch;
    for (const auto& partition : topic->partitions) {
        CHECK(partition->stable_end() == 2);
        CHECK(read_batch_header(partition->read(1, 1).value().front()->payload).producer_epoch == next);
        CHECK(tests::send(*partition, tests::batch_of(producer.id, producer.epoch, 1, 1)).first ==
              Fault::invalid_producer_epoch);
        CHECK(tests::send(*partition, tests::batch_of(producer.id, next, 1, 1)).first == Fault::out_of_order_sequence);
    }
}

TEST_CASE("a transaction stays open in a partition until its marker is durable") {
    KafkaBroker b;
    Partition& p = *b.topic("a")->partitions[0];
    put(p, {KEY, 7, 0}, 0);
    b.disk->lose_next_commit = true;
    CHECK_FALSE(p.await_marker(p.append_marker({7, 0}, true, 1).value()).ok());
    const Partition::Marker marker = p.append_marker({7, 0}, true, 1).value();
    CHECK(p.stable_end() == 0);
    CHECK(p.await_marker(marker).ok());
    CHECK(p.stable_end() == 2);
}

TEST_CASE("a producer that asks for its next epoch during a transaction aborts it and gets the very next one") {
    KafkaBroker b;
    Transactions all(*b.broker);
    const Transactions::Producer producer = begin(all);
    CHECK(all.add_partitions(producer, {}) == Fault::none);
    CHECK(all.begin(producer, 60'000).epoch == producer.epoch + 1);
    CHECK(all.begin(producer, 60'000).epoch == producer.epoch + 1);  // a retry
    CHECK(all.add_partitions(producer, {}) == Fault::invalid_producer_epoch);
}

TEST_CASE("after corruption, a transaction that no coordinator knows is aborted, and an open one stays") {
    KafkaBroker b;
    const TopicPtr topic = b.topic("a", 2);
    put(*topic->partitions[0], {KEY, 4711, 0}, 0);
    {
        Transactions before(*b.broker);
        const Transactions::Producer producer = begin(before);
        REQUIRE(before.add_partitions(producer, {{topic->info.id, 1}}) == Fault::none);
        put(*topic->partitions[1], producer, 0);
    }
    journal::bad_blocks.add();
    const Transactions after(*b.broker);
    CHECK(topic->partitions[0]->stable_end() == 2);
    CHECK(topic->partitions[0]->aborted(0, 1).size() == 1);
    CHECK(topic->partitions[1]->stable_end() == 0);
}

TEST_CASE("a corrupt marker changes the outcome of neither its transaction nor the next one") {
    for (const int variant : {0, 1, 2, 3}) {
        CAPTURE(variant);
        const bool first_commits = (variant & 1) != 0;
        const bool has_checkpoint = (variant & 2) != 0;
        KafkaBroker b;
        {
            const TopicPtr topic = b.topic("a");
            Transactions all(*b.broker);
            const Transactions::Producer producer = begin(all);
            for (const int32_t sequence : {0, 1}) {  // in one epoch, as before transaction version 2
                REQUIRE(all.add_partitions(producer, {{topic->info.id, 0}}) == Fault::none);
                put(*topic->partitions[0], producer, sequence);
                REQUIRE(all.end(producer, first_commits == (sequence == 0)) == Fault::none);
            }
        }
        const journal::PartitionId slot = b.topic("a")->partitions[0]->slot_id();
        b.stop(has_checkpoint);
        b.corrupt_first([&](const auto& block) { return block.partition == slot && block.offset == 1; });
        b.start();
        const Partition& p = *b.topic("a")->partitions[0];
        std::vector<int64_t> visible;
        const auto collect = [&](const BatchRecord& record) {
            visible.push_back(record.offset);
            return true;
        };
        CHECK(read_records(p, {.only_committed = true}, collect).ok());
        CHECK(visible == std::vector<int64_t>{first_commits ? 0 : 2});

        // Kafka clients drop a producer's batches until they see its abort marker.
        const queue::RecordPtr second = p.read(0, 1 << 20).value().at(1);
        CHECK(read_batch_header(second->payload).is_control() == !first_commits);

        TransactionReader reader(BatchCursor(0), *p.read(0, 1).value().at(0));
        CHECK(reader.next(p).value() != nullptr);
        CHECK(reader.next(p).value() == nullptr);
        CHECK(reader.state() ==
              (first_commits ? TransactionReader::State::committed : TransactionReader::State::aborted));
    }
}

TEST_CASE("the oldest transactional IDs of the largest tenant are evicted at half of the state size limit") {
    KafkaBroker b;
    b.disk->part_bytes = 64 << 20;
    Transactions all(*b.broker);
    const auto key_of = [](int checkpoint) {
        return TransactionKey{"default", std::to_string(checkpoint) + std::string(256 << 10, 'x')};
    };
    const TransactionKey other{"small", "quiet"};
    CHECK(all.begin({other}, 60'000).fault == Fault::none);
    for (int checkpoint = 0; checkpoint < 72; ++checkpoint) {
        REQUIRE(all.begin({key_of(checkpoint)}, 60'000).fault == Fault::none);
        b.clock.advance_ms(10 * 60'000);
        all.tick();
        if (checkpoint >= 5) REQUIRE(b.broker->transaction(key_of(checkpoint - 5)));  // idle for an hour
    }
    CHECK_FALSE(b.broker->transaction(key_of(0)));
    CHECK(b.broker->transaction(key_of(12)));  // no more are evicted than necessary
    CHECK(b.broker->transaction(other));
}

TEST_CASE("an open transaction times out after the clock is set back") {
    KafkaBroker b;
    Transactions all(*b.broker);
    CHECK(all.open(KEY, 1'000).fault == Fault::none);
    b.clock.jump_ms(-86'400'000);
    all.tick();
    CHECK(b.broker->transaction(KEY)->stage == TransactionInfo::Stage::open);
    b.clock.advance_ms(1'001);
    all.tick();
    CHECK(b.broker->transaction(KEY)->stage == TransactionInfo::Stage::idle);
}
