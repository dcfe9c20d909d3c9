#pragma once

#include "kafka/client/external_client.h"

#include <librdkafka/rdkafka_mock.h>

#include <doctest/doctest.h>

namespace belfry::tests {

/// librdkafka's own cluster of one broker, in this process.
struct MockCluster {
    kafka::ExternalClient client =
        kafka::open_client(RD_KAFKA_PRODUCER, {.brokers = "127.0.0.1:1"}, {{"log_level", "0"}}).value();
    std::unique_ptr<rd_kafka_mock_cluster_t, decltype(&rd_kafka_mock_cluster_destroy)> cluster{
        rd_kafka_mock_cluster_new(client.get(), 1), rd_kafka_mock_cluster_destroy};
    kafka::ExternalBroker external{.brokers = rd_kafka_mock_cluster_bootstraps(cluster.get())};

    explicit MockCluster(const char* topic) { (void)rd_kafka_mock_topic_create(cluster.get(), topic, 1, 1); }

    void put(const char* topic, const std::string& value) const {
        const kafka::ExternalClient producer = kafka::open_client(RD_KAFKA_PRODUCER, external, {}).value();
        rd_kafka_vu_t fields[2] = {};
        fields[0].vtype = RD_KAFKA_VTYPE_TOPIC;
        fields[0].u.cstr = topic;
        fields[1].vtype = RD_KAFKA_VTYPE_VALUE;
        fields[1].u.mem.ptr = const_cast<char*>(value.data());
        fields[1].u.mem.size = value.size();
        CHECK(rd_kafka_produceva(producer.get(), fields, 2) == nullptr);
        CHECK(rd_kafka_flush(producer.get(), 10'000) == RD_KAFKA_RESP_ERR_NO_ERROR);
    }
    /// Committed records from the beginning on, until there are so many.
    [[nodiscard]] std::vector<std::string> read(const char* topic, size_t count) const {
        const kafka::ExternalClient reader =
            kafka::open_client(RD_KAFKA_CONSUMER, external, {{"group.id", "looks"}}).value();
        const kafka::PartitionList places(rd_kafka_topic_partition_list_new(1));
        rd_kafka_topic_partition_list_add(places.get(), topic, 0)->offset = RD_KAFKA_OFFSET_BEGINNING;
        (void)rd_kafka_assign(reader.get(), places.get());
        std::vector<std::string> out;
        while (out.size() < count) {
            const kafka::ExternalMessage message(rd_kafka_consumer_poll(reader.get(), 10'000));
            REQUIRE(message);
            if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR)
                out.emplace_back(static_cast<const char*>(message->payload), message->len);
        }
        return out;
    }
};

}  // namespace belfry::tests
