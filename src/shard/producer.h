#pragma once

#include "kafka/client/external_client.h"
#include "shard/config/shard_config.h"

namespace belfry::shard {

/// A producer for the shards' topic, whose writes need all in-sync replicas. The last three parameters are as for
/// `kafka::open_client`.
[[nodiscard]] inline Result<kafka::ExternalClient> open_topic_producer(
    const ShardConfig& config,
    int64_t timeout_ms,
    kafka::ClientSettings settings,
    kafka::ClientSettings defaults,
    const std::function<void(rd_kafka_conf_t&)>& prepare) {
    settings.insert(
        settings.end(),
        {{"acks", "all"}, {"allow.auto.create.topics", "false"}, {"message.timeout.ms", std::to_string(timeout_ms)}});
    defaults.insert(defaults.end(), {{"client.id", "belfry"}, {"reconnect.backoff.max.ms", "2000"}});
    return kafka::open_client(RD_KAFKA_PRODUCER, {config.brokers, config.properties}, settings, defaults, prepare);
}

}  // namespace belfry::shard
