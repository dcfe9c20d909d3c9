// The brokers of a cluster's nodes, each over its own copy of the log.
#include "support/kafka_cluster.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::kafka;
using belfry::tests::at;
using belfry::tests::batch_of;
using belfry::tests::eventually;
using belfry::tests::KafkaCluster;
using belfry::tests::send;

TEST_CASE("a batch that is sent again to the next leader is stored once, and the one before takes none") {
    KafkaCluster b;
    const auto made = b.all[2].broker->make_topic({.tenant = "default", .name = "a", .partitions = 2, .settings = {}});
    REQUIRE_MESSAGE(made.ok(), (made.ok() ? "" : made.error().message));
    const int64_t id = b.all[3].broker->new_producer_id().value();
    const TopicPtr kept = b.all[1].broker->find("default", "a");  // as a request keeps it
    Partition& first = *kept->partitions[0];
    CHECK(send(first, batch_of(id, 0, 0, 3)) == at(0));
    CHECK(send(b.partition(2), batch_of(id, 0, 3, 1)).first == Fault::not_leader);

    b.lead(2);
    CHECK(send(first, batch_of(id, 0, 3, 1)).first == Fault::not_leader);
    CHECK(send(b.partition(2), batch_of(id, 0, 0, 3)) == at(0));
    CHECK(send(b.partition(2), batch_of(id, 0, 3, 1)) == at(3));
    CHECK(b.all[2].broker->new_producer_id().value() > id);
    b.lead(1);
    CHECK(send(first, batch_of(id, 0, 4, 1)).first == Fault::not_leader);  // of an earlier leadership
    CHECK(send(b.partition(1), batch_of(id, 0, 3, 1)) == at(3));
    CHECK(send(b.partition(1), batch_of(id, 0, 4, 1)) == at(4));
    CHECK(b.all[3].broker->take_news().ok());
    CHECK(eventually([&] { return b.partition(3).end() == 5; }));
}

TEST_CASE("a transaction goes on at the next leader, and so do positions of groups") {
    KafkaCluster b;
    const auto topic =
        b.all[1].broker->make_topic({.tenant = "default", .name = "a", .partitions = 1, .settings = {}}).value();
    const PartitionKey place{topic->info.id, 0};
    const GroupKey group{"default", "g"};
    const TransactionKey key{"default", "till"};
    const Transactions::Begun begun = b.all[1].transactions->begin({key}, 60'000);
    REQUIRE(begun.fault == Fault::none);
    const Transactions::Producer producer{key, begun.id, begun.epoch};
    CHECK(b.all[1].transactions->add_partitions(producer, {place}) == Fault::none);
    auto batch = batch_of(begun.id, begun.epoch, 0, 2);
    batch.bytes[22] = 16;  // of a transaction
    batch.header = read_batch_header(batch.bytes);
    CHECK(send(b.partition(1), batch) == at(0));
    CHECK(b.all[1].transactions->add_offsets(producer, group, {{place, {.offset = 2, .metadata = ""}}}) == Fault::none);

    b.lead(3);
    CHECK(b.all[1].transactions->end(producer, true) == Fault::not_coordinator);
    CHECK(b.all[1].transactions->begin({key}, 60'000).fault == Fault::not_coordinator);
    CHECK(b.partition(3).stable_end() == 0);
    CHECK(b.all[3].transactions->begin_write(producer, {place}).fault() == Fault::none);
    const Transactions::Begun next = b.all[3].transactions->end_and_renew(producer, true);
    CHECK(next.fault == Fault::none);
    CHECK(next.epoch == producer.epoch + 1);
    CHECK(b.partition(3).stable_end() == 3);
    CHECK(b.all[3].broker->offsets_of(group).at(place).offset == 2);

    // a node that follows has it, too, and passes on what a subscriber there acknowledges
    CHECK(eventually([&] { return b.all[2].broker->take_news().ok() && b.partition(2).stable_end() == 3; }));
    CHECK(b.all[2].broker->save_offsets(group, {{place, {.offset = 3, .metadata = ""}}}).ok());
    CHECK(b.all[3].broker->offsets_of(group).at(place).offset == 3);

    // the answer was lost with the leader; what comes later still ends nothing
    b.lead(2);
    Transactions& last = *b.all[2].transactions;
    CHECK(last.end_and_renew(producer, true).epoch == next.epoch);
    CHECK(last.add_partitions({key, next.id, next.epoch}, {place}) == Fault::none);
    CHECK(last.end_and_renew(producer, true).fault == Fault::producer_fenced);
}

TEST_CASE("a follower forwards new topic settings to the leader, but not new partitions") {
    tests::KafkaCluster c;
    Broker& leader = *c.all[1].broker;
    Broker& follower = *c.all[2].broker;
    TopicInfo info = leader.make_topic({.tenant = "default", .name = "a", .settings = {}}).value()->info;
    REQUIRE(tests::eventually([&] { return follower.take_news().ok() && follower.find("default", "a") != nullptr; }));
    info.settings = {{"retention.ms", "5000"}};
    CHECK(follower.change_topic(info).ok());
    CHECK(leader.find("default", "a")->info.settings == info.settings);

    // The follower has not read the leader's next change when it removes a setting.
    REQUIRE(eventually([&] { return follower.take_news().ok() && follower.find("default", "a")->info == info; }));
    info.settings["retention.bytes"] = "100";
    CHECK(leader.change_topic(info).ok());
    info.settings.clear();
    CHECK(follower.change_topic(info).ok());
    info.settings["retention.bytes"] = "100";
    CHECK(leader.find("default", "a")->info.settings == info.settings);
    info.partitions = 2;
    CHECK_FALSE(follower.change_topic(info).ok());
    CHECK(leader.find("default", "a")->partitions.size() == 1);
}
