#pragma once

#include "kafka/client/external_client.h"
#include "shard/config/shard_config.h"

#include <memory>
#include <mutex>

namespace belfry::shard {

/// The Kafka client that the `PartitionReader`s of different partitions share. Any thread.
class FetchClient {
  public:
    /// Connects in the background.
    [[nodiscard]] static Result<std::unique_ptr<FetchClient>> open(const ShardConfig& config);

    [[nodiscard]] std::shared_ptr<rd_kafka_t> handle() const;
    /// Opens another, unless that one is already replaced. The last reader to leave it closes it.
    [[nodiscard]] Status replace(const std::shared_ptr<rd_kafka_t>& stalled);

  private:
    explicit FetchClient(const ShardConfig& config) : broker_{config.brokers, config.properties} {}

    const kafka::ExternalBroker broker_;
    mutable std::mutex mutex_;  // guards handle_
    std::shared_ptr<rd_kafka_t> handle_;
};

}  // namespace belfry::shard
