#include "kafka/group_admin.h"

#include "support/disk_broker.h"
#include "support/kafka_cluster.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::kafka;

namespace {

struct Coordinator {
    tests::KafkaBroker b;
    Groups groups{b.clock};
    Transactions transactions{*b.broker};
    const GroupKey group{"default", "g"};
    const PartitionKey place{b.topic("a", 2)->info.id, 0};

    Broker::Offsets offset(int64_t value) {
        return {{place, {.offset = value, .metadata = "", .time_ms = b.clock.now_ms()}}};
    }
    Transactions::Producer open_transaction() {
        const Transactions::Begun begun = transactions.begin({{"default", "till"}}, 1'000);
        Transactions::Producer out{{"default", "till"}, begun.id, begun.epoch};
        CHECK(transactions.add_partitions(out, {place}) == Fault::none);
        return out;
    }
};

}  // namespace

TEST_CASE("offsets expire when their group has been inactive for the retention time") {
    Coordinator c;
    bool in_use = true;
    OffsetExpiry expiry(*c.b.broker, c.groups, c.transactions, [&](const GroupKey&) { return in_use; });
    const auto survives_days = [&](int64_t days) {
        c.b.clock.advance_ms(days * 86'400'000);
        CHECK(expiry.run_once().ok());
        return c.b.broker->offsets_of(c.group).contains(c.place);
    };
    CHECK(c.b.broker->save_offsets(c.group, c.offset(1)).ok());
    CHECK(survives_days(0));
    CHECK(survives_days(30));
    in_use = false;
    CHECK(survives_days(6));
    CHECK_FALSE(survives_days(2));
    CHECK(list_groups(*c.b.broker, c.groups, "default").empty());
}

TEST_CASE("groups from before offset expiry get a full retention period, and Belfry's own never expire") {
    Coordinator c;
    const std::vector<GroupKey> own = {{"default", "belfry"}, {"default", "belfry-1f-default-a-b"}};
    for (const GroupKey& group : {c.group, own[0], own[1]})
        CHECK(c.b.broker->save_offsets(group, c.offset(1)).ok());
    OffsetExpiry expiry(*c.b.broker, c.groups, c.transactions, [](const GroupKey&) { return false; });
    const auto survives_days = [&](int64_t days) {
        c.b.clock.advance_ms(days * 86'400'000);
        CHECK(expiry.run_once().ok());
        return c.b.broker->offsets_of(c.group).contains(c.place);
    };
    CHECK(survives_days(30));  // the upgrade
    CHECK(survives_days(6));
    CHECK_FALSE(survives_days(2));
    for (const GroupKey& group : own)
        CHECK(c.b.broker->offsets_of(group).contains(c.place));
}

TEST_CASE("a consumer that connects only between expiry checks keeps its group's offsets") {
    Coordinator c;
    CHECK(c.b.broker->save_offsets(c.group, c.offset(1)).ok());
    OffsetExpiry expiry(*c.b.broker, c.groups, c.transactions, [](const GroupKey&) { return false; });
    const auto survives_days = [&](int64_t days) {
        c.b.clock.advance_ms(days * 86'400'000);
        CHECK(expiry.run_once().ok());
        return c.b.broker->offsets_of(c.group).contains(c.place);
    };
    for (int day = 0; day < 10; ++day) {
        REQUIRE(survives_days(1));
        CHECK(renew_activity(*c.b.broker, c.group).ok());
    }
    CHECK(survives_days(7));
    CHECK_FALSE(survives_days(1));
    CHECK(renew_activity(*c.b.broker, c.group).ok());
    CHECK(list_groups(*c.b.broker, c.groups, "default").empty());
}

TEST_CASE("a follower renews the activity of the groups that its subscribers use") {
    tests::KafkaCluster b;
    Broker& leader = *b.all[1].broker;
    Broker& follower = *b.all[2].broker;
    const PartitionKey activity{0, 0};
    const GroupKey used{"default", "used"};
    const GroupKey idle{"default", "idle"};
    for (const GroupKey& group : {used, idle})
        CHECK(leader.save_offsets(group, {{activity, {.offset = 0, .metadata = "consumer", .time_ms = 1}}}).ok());
    REQUIRE(tests::eventually([&] { return follower.take_news().ok() && !follower.offsets_of(idle).empty(); }));
    Groups groups{system_clock()};
    OffsetExpiry expiry(follower, groups, *b.all[2].transactions, [&](const GroupKey& key) { return key == used; });
    CHECK(expiry.run_once().ok());
    CHECK(leader.offsets_of(used).at(activity).time_ms > 1);
    CHECK(leader.offsets_of(used).at(activity).metadata == "consumer");
    CHECK(leader.offsets_of(idle).at(activity).time_ms == 1);
}

TEST_CASE("the offset in which kafka.send stores its source positions has no consumer lag") {
    Coordinator c;
    const auto has_lag = [&](std::string_view group, const std::string& metadata) {
        const Broker::Offsets offsets = {{c.place, {.offset = 0, .metadata = metadata, .time_ms = 0}}};
        return !lag_of(c.b.broker->topics("default"), group, offsets).empty();
    };
    for (const char* positions : {"12", "12,0,7,", "12,0,+"}) {
        CHECK_FALSE(has_lag("belfry-1f-default-a-b", positions));
        CHECK(has_lag("billing", positions));
    }
    CHECK(has_lag("belfry-ingest-default-influx", ""));
    CHECK(has_lag("belfry-ingest-default-influx-1f", "belfry-1f-2a"));
}

TEST_CASE("a transaction's offset does not overwrite a later plain commit") {
    Coordinator c;
    const Transactions::Producer producer = c.open_transaction();
    CHECK(c.transactions.add_offsets(producer, c.group, c.offset(5)) == Fault::none);
    CHECK(c.transactions.commit_offsets(c.group, c.offset(9)).ok());
    int64_t expected = 9;
    SUBCASE("the plain commit is the last one") {}
    SUBCASE("the transaction commits another offset after it") {
        expected = 7;
        CHECK(c.transactions.add_offsets(producer, c.group, c.offset(7)) == Fault::none);
    }
    CHECK(c.transactions.end(producer, true) == Fault::none);
    CHECK(c.b.broker->offsets_of(c.group).at(c.place).offset == expected);
}

TEST_CASE("a transaction times out from its start, and its producer can abort and continue") {
    Coordinator c;
    const Transactions::Producer producer = c.open_transaction();
    c.b.clock.advance_ms(600);
    CHECK(c.transactions.add_partitions(producer, {{c.place.topic, 1}}) == Fault::none);
    c.b.clock.advance_ms(600);
    c.transactions.tick();
    CHECK(c.transactions.end_and_renew(producer, true).fault == Fault::invalid_transaction_state);
    CHECK(c.transactions.end_and_renew(producer, false).epoch == producer.epoch + 1);
    CHECK(c.transactions.begin(producer, 1'000).epoch == producer.epoch + 1);
}

TEST_CASE("the group of an ingestion entry does not depend on the order of the entries") {
    std::vector<kafka::TopicIntake> entries{
        {"t", "influx", "default"}, {"t", "log_json", "default"}, {"u", "influx", "default"}};
    for (int round = 0; round < 2; ++round) {
        for (const kafka::TopicIntake& entry : entries)
            CHECK(kafka::ingestion_group(entries, entry) ==
                  (entry.topic == "u" ? "belfry" : "belfry-ingest-default-" + entry.as));
        std::ranges::reverse(entries);
    }
}

TEST_CASE("a follower whose clock is behind does not let the offsets of its subscribers expire") {
    tests::KafkaCluster b;
    Broker& leader = *b.all[1].broker;
    Broker& follower = *b.all[2].broker;
    const PartitionKey activity{0, 0};
    const GroupKey group{"default", "used"};
    const int64_t start_ms = system_clock().now_ms();
    SUBCASE("it renews an activity record from its future") {
        const SavedOffset ahead{.offset = 0, .metadata = "", .time_ms = start_ms + 86'400'000};
        CHECK(leader.save_offsets(group, {{activity, ahead}}).ok());
        REQUIRE(tests::eventually([&] { return follower.take_news().ok() && !follower.offsets_of(group).empty(); }));
        CHECK(renew_activity(follower, group).ok());
        CHECK(leader.offsets_of(group).at(activity).time_ms != ahead.time_ms);
    }
    SUBCASE("its commits get the leader's time") {
        CHECK(follower.save_offsets(group, {{activity, {.offset = 0, .metadata = "", .time_ms = 1}}}).ok());
        CHECK(leader.offsets_of(group).at(activity).time_ms > 1);
    }
}

TEST_CASE("consumer lag reads each batch once, for all groups and samples") {
    tests::DiskBroker b(1);
    b.make("a");
    for (int i = 0; i < 20; ++i)
        b.put("a", std::string(5'000, 'x'));
    b.cut_power();  // empties the cache of recent batches
    const auto lag_at = [&](int64_t offset) {
        const PartitionKey place{b.broker->find("default", "a")->info.id, 0};
        return lag_of(b.broker->topics("default"), "g", {{place, {.offset = offset, .metadata = ""}}}).at(0).lag;
    };
    CHECK(lag_at(10) == 10);
    CHECK(lag_at(2) == 18);
    const uint64_t read_bytes = b.files.read_bytes();
    for (int64_t offset = 2; offset <= 20; ++offset)
        CHECK(lag_at(offset) == static_cast<uint64_t>(20 - offset));
    CHECK(b.files.read_bytes() == read_bytes);
    for (uint64_t added = 1; added <= 120; ++added) {
        b.put("a", "x");
        CHECK(lag_at(2) == 18 + added);
        CHECK(lag_at(20) == added);
    }
}
