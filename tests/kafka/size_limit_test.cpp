#include "kafka/size_limit.h"

#include "kafka/stats.h"
#include "support/disk_broker.h"
#include "support/kafka_cluster.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::kafka;
using belfry::tests::DiskBroker;

namespace {

using Bytes = std::vector<uint64_t>;
using Lines = std::vector<std::string>;

constexpr uint64_t LIMIT = 512 << 10;
constexpr uint64_t EVICTING_MAX = LIMIT + LIMIT / 4 + 2 * DiskBroker::SEGMENT_BYTES;  // as the server sets it
constexpr size_t VALUE_BYTES = 16'000;

KafkaConfig evicting(uint64_t bytes = LIMIT) {
    KafkaConfig out;
    out.retention_bytes = bytes;
    return out;
}

/// Writes until the producer is rejected, and returns how many records were acknowledged.
size_t fill(const DiskBroker& b, const std::string& topic) {
    for (size_t count = 0; count < 4 * LIMIT / VALUE_BYTES; ++count) {
        const Fault fault = b.try_put(topic, std::string(VALUE_BYTES, 'x'));
        if (fault != Fault::none) {
            CHECK(fault == Fault::not_enough_replicas);
            return count;
        }
        b.maintain();
    }
    FAIL("the producer was never rejected");
    return 0;
}

}  // namespace

TEST_CASE("size limit: by default no record is deleted early, and producers are rejected until there is room") {
    DiskBroker b(1, {}, LIMIT);
    b.make("quiet");
    b.put("quiet", "paid");
    b.clock.advance_ms(1'000);
    b.make("busy", "retention.ms", "60000");
    b.make("plain");
    const size_t written = fill(b, "busy");
    CHECK(written >= LIMIT / VALUE_BYTES * 3 / 4);
    b.cut_power();
    CHECK(b.queue->log_use().limit == queue::ProducerLimit::size);
    CHECK(b.try_put("plain", "x") == Fault::not_enough_replicas);
    b.maintain();
    CHECK(b.read("busy").size() == written);
    const TopicPtr busy = b.broker->find("default", "busy");
    CHECK(b.broker->save_offsets({"default", "g"}, {{{busy->info.id, 0}, {.offset = 1, .metadata = ""}}}).ok());
    SUBCASE("expired") {
        b.clock.advance_ms(60'001);
    }
    SUBCASE("records deleted") {
        CHECK(b.broker->delete_records(*busy, 0, written / 4).ok());
    }
    SUBCASE("topic deleted") {
        CHECK(b.broker->remove_topic("default", "busy").ok());
    }
    SUBCASE("topic deleted just before a crash") {
        CHECK(b.broker->remove_topic("default", "busy").ok());
        b.cut_power();
    }
    b.maintain();
    const size_t later = fill(b, "plain");
    CHECK(later > 0);
    CHECK(b.read("plain").size() == later);
    CHECK(b.read("quiet") == Lines{"paid"});
}

TEST_CASE("size limit: kafka.retention_bytes evicts the busy topic, not quiet ones, and rejects nobody") {
    DiskBroker b(1, evicting(), EVICTING_MAX);
    b.make("quiet");
    b.make("kept", "retention.ms", "-1");
    b.make("busy", 2);
    const uint64_t evicted_before = evicted_bytes.value();
    Lines quiet;
    for (uint32_t i = 0; i < 100; ++i) {
        b.put("quiet", quiet.emplace_back(std::to_string(i)));
        b.put("kept", quiet.back());
        b.put("busy", std::string(VALUE_BYTES, 'x'), i % 2);
        b.maintain();
        if (i == 70) b.cut_power();
    }
    CHECK(b.read("quiet") == quiet);
    CHECK(b.read("kept") == quiet);
    const size_t left = b.read("busy", 0).size() + b.read("busy", 1).size();
    CHECK(left * VALUE_BYTES <= LIMIT);
    CHECK(left * VALUE_BYTES > LIMIT * 3 / 4);
    CHECK(b.partition("busy", 0).begin() > 0);
    CHECK(b.partition("busy", 1).begin() > 0);
    CHECK(evicted_bytes.value() - evicted_before >= (100 - left) * VALUE_BYTES * 9 / 10);
}

TEST_CASE("size limit: a protected topic that fills kafka.retention_bytes is rejected, and evicts no small topic") {
    DiskBroker b(1, evicting(), EVICTING_MAX);
    b.make("quiet");
    b.make("kept", "retention.ms", "-1");
    b.put("quiet", "a");
    b.put("quiet", "b");
    const size_t written = fill(b, "kept");
    CHECK(b.read("kept").size() == written);
    CHECK(b.read("quiet") == Lines{"a", "b"});
}

TEST_CASE("size limit: committed and aborted transactions stay what they are when their segment is reclaimed") {
    DiskBroker b(1, evicting(), EVICTING_MAX);
    b.make("quiet");
    b.make("busy");
    for (const bool committed : {false, true}) {
        const std::string batch =
            make_batch({{.key = std::nullopt, .value = committed ? "committed" : "aborted", .headers = {}}}, {7, 0});
        b.partition("quiet").append(batch, read_batch_header(batch), b.clock.now_ms()).wait();
        CHECK(b.partition("quiet").end_transaction(7, 0, committed, 1).ok());
    }
    for (int i = 0; i < 70; ++i) {
        b.put("busy", std::string(VALUE_BYTES, 'x'));
        b.maintain();
    }
    CHECK(b.read("quiet") == Lines{"committed"});
    b.cut_power();
    CHECK(b.read("quiet") == Lines{"committed"});
    b.clock.advance_ms(b.config.retention_ms + 1);
    b.maintain();
    CHECK(b.partition("quiet").begin() == 4);
}

TEST_CASE("size limit: the largest topics shrink to a common size") {
    const auto plan = [](const std::vector<TopicSize>& topics, uint64_t limit) {
        uint64_t total = 0;
        for (const TopicSize& topic : topics)
            total += topic.bytes;
        return plan_eviction(topics, total, limit);
    };
    CHECK(plan({{60}, {40}}, 100) == Bytes{0, 0});
    CHECK(plan({{10}, {110}}, 100) == Bytes{0, 20});
    CHECK(plan({{70}, {10}, {60}}, 100) == Bytes{25, 0, 15});
    CHECK(plan({{70, true}, {50}}, 100) == Bytes{0, 20});
    CHECK(plan({{200, true}, {50}}, 100) == Bytes{0, 25});
    CHECK(plan({{200, true}, {20}}, 100) == Bytes{0, 0});
    CHECK(plan_eviction({}, 200, 100).empty());
}

TEST_CASE("size limit: only the leader evicts, and all nodes get the same start offsets") {
    tests::KafkaCluster b(evicting(10'000));
    REQUIRE(b.all[1].broker->make_topic({.tenant = "default", .name = "a", .settings = {}}).ok());
    for (int i = 0; i < 20; ++i)
        REQUIRE(tests::send(b.partition(1), tests::batch_of(-1, -1, -1, 100)).first == Fault::none);
    const auto begin_at = [&](cluster::NodeId id) {
        kafka::Broker& broker = *b.all[id].broker;
        const bool has_all = broker.take_news().ok() && broker.find("default", "a") && b.partition(id).end() == 2'000;
        return has_all ? b.partition(id).begin() : UINT64_MAX;
    };
    REQUIRE(tests::eventually([&] { return begin_at(2) == 0; }));
    b.trim(2);
    CHECK(begin_at(2) == 0);
    b.trim(1);
    const uint64_t begin = b.partition(1).begin();
    CHECK(begin > 0);
    CHECK(tests::eventually([&] { return begin_at(2) == begin && begin_at(3) == begin; }));
    b.lead(3);
    CHECK(b.partition(3).begin() == begin);
}

TEST_CASE("topics do not take the last disk space from metrics, logs and traces") {
    tests::KafkaBroker b;
    b.settings.disk_low_ratio = 0;
    b.settings.disk_reserve_bytes = (1 << 30) - (1 << 20);  // 1 MiB is left before the disk counts as full
    b.restart(true);
    const auto produce = [&] {
        b.queue->housekeep_now();
        return tests::send(*b.topic("a")->partitions[0], tests::batch_of(-1, -1, -1, 1)).first;
    };
    b.fill("a", 512 << 10);
    CHECK(produce() == Fault::none);
    b.fill("a", 768 << 10);
    CHECK(produce() == Fault::not_enough_replicas);
    CHECK(b.queue->log_use().limit == queue::ProducerLimit::disk_share);
    CHECK(b.queue->accepting().ok());
}
