#include "base/log.h"
#include "journal/segment_log.h"
#include "journal/stats.h"
#include "kafka/record_reader.h"
#include "support/disk_broker.h"
#include "support/faulty_file.h"
#include "support/kafka_broker.h"

#include <doctest/doctest.h>

#include <functional>
#include <map>
#include <random>

using namespace belfry;
using namespace belfry::kafka;

using belfry::tests::DiskBroker;

TEST_CASE("retention: a busy topic's space is reclaimed around a permanent one, through power cuts") {
    set_log_level(LogLevel::error);
    for (uint64_t seed = 1; seed <= 3; ++seed) {
        CAPTURE(seed);
        std::mt19937_64 random(seed);
        DiskBroker b(seed);
        b.make("kept", "retention.ms", "-1");
        b.make("busy", "retention.ms", "1500");
        std::vector<std::string> kept;
        for (int step = 0; step < 60; ++step) {
            CAPTURE(step);
            b.put("kept", kept.emplace_back(fmt::format("{}{}", step, std::string(random() % 1000, 'k'))));
            for (int i = 0; i < 5; ++i)
                b.put("busy", std::string(5000, 'b'));
            b.clock.advance_ms(1000);
            if (random() % 3 == 0) {
                b.files.die_after_operations(random() % 20);
                b.maintain();
                b.cut_power();
            }
            b.maintain();
            REQUIRE(b.read("kept") == kept);
            REQUIRE(b.read("busy").size() == 5);
            const uint64_t live_bytes = 5 * 5200 + kept.size() * 1200;
            CHECK(b.queue->snapshot().log_used_bytes < live_bytes * 3 / 2 + 2 * DiskBroker::SEGMENT_BYTES);
        }
        CHECK(b.queue->snapshot().quarantined.empty());
    }
    set_log_level(LogLevel::info);
}

TEST_CASE("retention: records stay until the start offset has moved, whatever this node's clock says") {
    DiskBroker b(1);
    b.make("a", "retention.ms", "1000");
    for (int i = 0; i < 100; ++i)
        b.put("a", std::string(5000, 'a'));
    b.maintain();
    b.clock.advance_ms(60'000);
    b.queue->housekeep_now();  // all that a follower does by itself
    CHECK(b.read("a").size() == 100);
    b.maintain();
    CHECK(b.read("a").empty());
}

TEST_CASE("retention: retention.bytes keeps the newest batches of a partition, also after a crash") {
    DiskBroker b(1);
    b.make("a", "retention.bytes", "3000");
    for (int i = 0; i < 300; ++i)
        b.put("a", std::string(1000, 'x'));
    b.maintain();
    CHECK(b.partition("a").begin() == 297);
    b.cut_power();
    CHECK(b.partition("a").begin() == 297);
    CHECK(b.read("a").size() == 3);
}

TEST_CASE("a read of one of 1,000 interleaved partitions touches only its own bytes") {
    tests::FaultyFileSystem files(1);
    ManualClock clock(1000);
    const auto log = journal::SegmentLog::open(files, clock, {.directory = "/log", .segment_bytes = 1 << 20}).value();
    std::vector<std::string> names;
    for (int i = 0; i < 1000; ++i)
        names.push_back(std::to_string(i));
    const std::string body(200, 'x');
    std::vector<journal::LogEntry> entries;
    const std::vector<journal::PartitionId> ids = log->open_partitions(names).value();
    for (const journal::PartitionId id : ids)
        entries.push_back({.partition = id, .body = body});
    for (int i = 0; i < 8; ++i)
        REQUIRE(log->commit(log->append(entries).value().back().index).ok());
    const uint64_t before = journal::bytes_read.value();
    CHECK(log->read({.partition = 500}).value().blocks.size() == 8);
    CHECK(journal::bytes_read.value() - before <= 2 * 8 * body.size());
}

TEST_CASE("a commit wakes only the watches of its partition") {
    tests::KafkaBroker b;
    queue::Watch busy;
    queue::Watch quiet;
    b.topic("busy")->partitions[0]->add_to(busy);
    b.topic("quiet")->partitions[0]->add_to(quiet);
    b.fill("busy", 1);
    CHECK(busy.wait(0));
    CHECK_FALSE(busy.wait(0));
    CHECK_FALSE(quiet.wait(0));
}

TEST_CASE("writes behind an open transaction do not wake readers of committed records, but its end does") {
    tests::KafkaBroker b;
    const TopicPtr topic = b.topic("a");
    Partition& partition = *topic->partitions[0];
    queue::Watch committed;
    queue::Watch uncommitted;
    partition.add_committed_to(committed);
    partition.add_to(uncommitted);
    for (const int64_t producer : {7, 8}) {
        tests::NumberedBatch batch = tests::batch_of(producer, 0, 0, 1);
        batch.header.attributes |= 16;  // transactional
        REQUIRE(tests::send(partition, batch).first == Fault::none);
    }
    for (const int64_t producer : {7, 8}) {
        b.fill("a", 1);
        CHECK(uncommitted.wait(0));
        CHECK_FALSE(committed.wait(0));
        REQUIRE(partition.end_transaction(producer, 0, true, 0).ok());
        CHECK(committed.wait(0));
    }
    b.fill("a", 1);
    CHECK(committed.wait(0));
}

TEST_CASE("topic settings: values are checked, and timestamp rules apply") {
    const auto check_setting = [](const std::string& name, const std::string& value) {
        TopicInfo topic;
        topic.settings[name] = value;
        return normalize_settings(topic);
    };
    CHECK(check_setting("cleanup.policy", "compact, delete").ok());
    CHECK(check_setting("cleanup.policy", "").ok());  // as in Kafka: no cleanup at all
    CHECK_FALSE(check_setting("cleanup.policy", "compact,").ok());
    CHECK_FALSE(check_setting("min.insync.replicas", "0").ok());
    CHECK_FALSE(check_setting("remote.storage.enable", "true").ok());
    for (const TopicSetting& setting : settings_of({}, {}))
        CHECK(check_setting(setting.name, setting.value).ok());
    DiskBroker b(1);
    b.make("stamped", "message.timestamp.type", "LogAppendTime");
    b.put("stamped", "x");
    CHECK(find_time(b.partition("stamped"), 0, false).value().time_ms == b.clock.now_ms());
    b.make("recent", "message.timestamp.before.max.ms", "1000");
    CHECK(static_cast<int>(tests::send(b.partition("recent"), tests::batch_of(-1, -1, -1, 1, 5)).first) == 32);
    CHECK(tests::send(b.partition("recent"), tests::batch_of(-1, -1, -1, 1, b.clock.now_ms())) == tests::at(0));
}

TEST_CASE("a follower that has read changes but no checkpoint reports no topic as removed") {
    tests::KafkaBroker b;
    const uint32_t old = b.topic("old")->info.id;
    b.stop(false);
    REQUIRE(tests::MemoryLog(b.disk).end_part().ok());
    b.start();
    const uint32_t gone = b.topic("gone")->info.id;
    REQUIRE(b.broker->remove_topic("default", "gone").ok());
    bool has_checkpoint = false;
    SUBCASE("the checkpoint is not confirmed yet") {}
    SUBCASE("the checkpoint is readable") {
        has_checkpoint = true;
    }
    b.stop(has_checkpoint);
    auto log = std::make_unique<tests::MemoryLog>(b.disk);
    REQUIRE(log->forget_below(log->parts().front().end_index).ok());
    b.queue = queue::Queue::open(std::move(log), b.clock, b.settings).value();
    const auto ask_leader = [](const std::string&) -> Result<std::string> { return std::string(); };
    b.broker = Broker::open(*b.queue, b.clock, b.config, ask_leader).value();
    CHECK_FALSE(b.broker->was_removed(old));
    CHECK(b.broker->was_removed(gone) == has_checkpoint);
    CHECK(b.broker->was_removed(0) == has_checkpoint);  // retention waits for this
}

TEST_CASE("retention: a deleted topic is reclaimed in steps that fit on a nearly full disk") {
    set_log_level(LogLevel::error);
    DiskBroker b(1);
    b.make("kept", "retention.ms", "-1");
    b.make("gone");
    std::vector<std::string> kept;
    for (int step = 0; step < 40; ++step) {
        b.put("kept", kept.emplace_back(fmt::format("{}{}", step, std::string(2'000, 'k'))));
        b.put("gone", std::string(20'000, 'g'));
    }
    REQUIRE(b.broker->remove_topic("default", "gone").ok());
    // The checkpoint closes a segment and frees its preallocated space, so it is written before the disk fills up.
    b.queue->housekeep_now();
    REQUIRE_FALSE(b.queue->reclaim().value());  // only requests the checkpoint
    b.broker->tick();
    b.queue->housekeep_now();
    const auto used = [&] { return b.files.disk_usage("/log").value(); };
    const uint64_t before = used();

    b.files.set_capacity_bytes(before + (4 << 10));
    const uint64_t archived = journal::bytes_archived.value();
    b.maintain();
    const Result<bool> stuck = b.queue->reclaim();
    REQUIRE_FALSE(stuck.ok());
    CHECK(stuck.error().message.find("of free disk space") != std::string::npos);
    CHECK(journal::bytes_archived.value() == archived);

    b.files.set_capacity_bytes(before + (24 << 10));  // less than a regular step copies
    b.maintain();
    CHECK(used() < before / 2);
    b.cut_power();
    CHECK(b.read("kept") == kept);
    set_log_level(LogLevel::info);
}

TEST_CASE("retention: deleting records frees their space after other data has used up the disk reserve") {
    set_log_level(LogLevel::error);
    const std::map<std::string, std::function<Status(Broker&)>> deletions{
        {"topic", [](Broker& broker) { return broker.remove_topic("default", "gone"); }},
        {"records", [](Broker& broker) { return broker.delete_records(*broker.find("default", "gone"), 0, 40); }},
        {"retention", [](Broker& broker) {
             TopicInfo shorter = broker.find("default", "gone")->info;
             shorter.settings["retention.ms"] = "1000";
             return broker.change_topic(shorter);
         }}};
    for (const auto& deletion : deletions) {
        CAPTURE(deletion.first);
        DiskBroker b(1);
        b.disk_reserve_bytes = 1 << 20;
        b.cut_power();
        b.make("kept", "retention.ms", "-1");
        b.make("gone");
        b.put("kept", "first");
        for (int i = 0; i < 40; ++i)
            b.put("gone", std::string(20'000, 'g'));
        const uint64_t before = b.files.disk_usage("/log").value();
        b.files.set_capacity_bytes(before + b.disk_reserve_bytes / 8);
        b.clock.advance_ms(60'000);
        b.queue->housekeep_now();
        REQUIRE(b.try_put("kept", "rejected") != Fault::none);

        REQUIRE(deletion.second(*b.broker).ok());
        b.maintain();
        CHECK(b.files.disk_usage("/log").value() < before / 2);
        b.cut_power();
        CHECK(b.read("kept") == std::vector<std::string>{"first"});
    }
    set_log_level(LogLevel::info);
}

TEST_CASE("a change of topics that a full disk rejects has no effect, also after a checkpoint and a restart") {
    set_log_level(LogLevel::error);
    DiskBroker b(1);
    b.make("a");
    b.put("a", "before");
    TopicPtr topic = b.broker->find("default", "a");
    const kafka::Broker::Offsets offsets = {{{topic->info.id, 0}, {.offset = 1, .metadata = ""}}};
    REQUIRE(b.broker->save_offsets({"default", "reader"}, offsets).ok());
    b.files.set_faults({.no_space = 1});  // under a capacity limit, housekeeping can free enough for a small record

    TopicInfo shorter = topic->info;
    shorter.settings["retention.ms"] = "1000";
    CHECK_FALSE(b.broker->change_topic(shorter).ok());
    CHECK_FALSE(b.broker->delete_records(*topic, 0, 1).ok());
    CHECK_FALSE(b.broker->remove_topic("default", "a").ok());
    CHECK(b.broker->offsets_of({"default", "reader"}).size() == 1);

    topic.reset();
    b.files.set_faults({});
    b.queue->housekeep_now();
    b.put("a", "after");
    b.maintain();
    b.cut_power();
    b.clock.advance_ms(60'000);
    b.maintain();
    REQUIRE(b.broker->find("default", "a") != nullptr);
    CHECK(b.read("a") == std::vector<std::string>{"before", "after"});
    CHECK(b.broker->offsets_of({"default", "reader"}).size() == 1);
    set_log_level(LogLevel::info);
}
