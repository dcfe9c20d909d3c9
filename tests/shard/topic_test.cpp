#include "shard/topic.h"

#include <doctest/doctest.h>
#include <librdkafka/rdkafka_mock.h>

#include <semaphore>

namespace belfry::shard_topic_test {
namespace {

constexpr int16_t PRODUCE_API = 0;
constexpr int16_t LIST_OFFSETS_API = 2;
constexpr int16_t OFFSET_FETCH_API = 9;

/// A topic with two partitions on librdkafka's mock broker.
struct MockTopic {
    kafka::ExternalClient host = kafka::open_client(RD_KAFKA_PRODUCER, {}, {{"test.mock.num.brokers", "1"}}).value();
    rd_kafka_mock_cluster_t* cluster = rd_kafka_handle_mock_cluster(host.get());
    ManualClock clock{1'700'000'000'000};
    shard::ShardConfig config;
    std::unique_ptr<shard::ShardTopic> topic;

    MockTopic() {
        config.brokers = rd_kafka_mock_cluster_bootstraps(cluster);
        config.count = 2;
        rd_kafka_mock_set_controller_id(cluster, 1);
        REQUIRE(rd_kafka_mock_topic_create(cluster, config.topic.c_str(), 2, 1) == RD_KAFKA_RESP_ERR_NO_ERROR);
        topic = shard::ShardTopic::open(config, clock).value();
        for (int attempt = 0; !topic->refresh(); ++attempt)
            REQUIRE_MESSAGE(attempt < 10, topic->problem());
        topic->set_verified();
    }
    void fail_next(int16_t api, rd_kafka_resp_err_t error) const {
        rd_kafka_mock_push_request_errors_array(cluster, api, 1, &error);
    }
    [[nodiscard]] Status produce(size_t bytes) const {
        return topic->produce(shard::to_all_shards(2, shard::RecordKind::logs, std::string(bytes, 'x')));
    }
};

TEST_CASE("the end offsets are requested again while a partition's leader changes") {
    const MockTopic mock;
    REQUIRE(mock.produce(10).ok());
    mock.fail_next(LIST_OFFSETS_API, RD_KAFKA_RESP_ERR_NOT_LEADER_FOR_PARTITION);
    mock.fail_next(LIST_OFFSETS_API, RD_KAFKA_RESP_ERR_OFFSET_NOT_AVAILABLE);
    CHECK(mock.topic->end_offsets(0).value() == std::vector<int64_t>{1, 1});
}

TEST_CASE("a request that no retry could deliver is too large") {
    const MockTopic mock;
    CHECK(mock.produce(65 << 20).error().code == Code::too_large);
    CHECK(mock.topic->end_offsets(0).value() == std::vector<int64_t>{0, 0});
    mock.fail_next(0, RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE);  // Produce
    const shard::Piece piece(0, shard::RecordKind::logs, std::string(2 << 20, 'x'));
    CHECK(mock.topic->produce({piece}).error().code == Code::too_large);
}

TEST_CASE("a group coordinator that is not ready gives an error, and not an empty group") {
    const MockTopic mock;
    mock.fail_next(OFFSET_FETCH_API, RD_KAFKA_RESP_ERR_NOT_COORDINATOR);
    CHECK_FALSE(mock.topic->has_committed_offsets().ok());
    CHECK_FALSE(mock.topic->has_committed_offsets().value());
}

TEST_CASE("a partition that times out does not block writes to the others") {
    const MockTopic mock;
    const auto write = [&](uint32_t to) {
        return mock.topic->produce({shard::Piece(to, shard::RecordKind::logs, "x")}).ok();
    };
    (void)rd_kafka_mock_broker_add(mock.cluster, 2);
    (void)rd_kafka_mock_broker_set_down(mock.cluster, 2);
    (void)rd_kafka_mock_partition_set_leader(mock.cluster, mock.config.topic.c_str(), 1, 1);
    (void)rd_kafka_mock_partition_set_leader(mock.cluster, mock.config.topic.c_str(), 0, 2);
    CHECK_FALSE(write(0));
    // One of the two waits for the partition, and the other is rejected.
    std::counting_semaphore<2> ended(0);
    const auto retry = [&] {
        write(0);
        ended.release();
    };
    const std::array<std::jthread, 2> retries{std::jthread(retry), std::jthread(retry)};
    ended.acquire();
    CHECK(write(1));
    (void)rd_kafka_mock_partition_set_leader(mock.cluster, mock.config.topic.c_str(), 0, 1);
}

TEST_CASE("a write that Kafka rejects is retryable and reported, unless an item is too large") {
    MockTopic mock;
    mock.fail_next(PRODUCE_API, RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE);
    SUBCASE("an oversized item") {
        CHECK(mock.produce(2'000'000).error().code == Code::too_large);
    }
    SUBCASE("an oversized item and another error") {
        mock.fail_next(PRODUCE_API, RD_KAFKA_RESP_ERR_INVALID_RECORD);
        CHECK(mock.produce(2'000'000).error().code == Code::unavailable);
        mock.clock.advance_ms(30'000);
    }
    SUBCASE("a limit below the size of ordinary records") {
        CHECK(mock.produce(500'000).error().code == Code::unavailable);
        CHECK(mock.topic->write_problem().find("max.message.bytes") != std::string::npos);
        mock.clock.advance_ms(30'000);
    }
    CHECK(mock.topic->write_problem().empty());
}

}  // namespace
}  // namespace belfry::shard_topic_test
