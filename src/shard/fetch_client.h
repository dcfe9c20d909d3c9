#pragma once

#include "kafka/client/external_client.h"
#include "shard/config/shard_config.h"

#include <deque>
#include <memory>
#include <mutex>
#include <set>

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

/// One client cannot read a partition twice, so each further copy of a shard on a node needs another one. Any thread.
class FetchClients {
  public:
    /// `config` outlives this.
    explicit FetchClients(const ShardConfig& config) : config_(config) {}

    /// The partition is in use until the result is released. This outlives it.
    [[nodiscard]] Result<std::shared_ptr<FetchClient>> lease(uint32_t partition);

  private:
    struct Entry {
        std::unique_ptr<FetchClient> client;
        std::set<uint32_t> partitions;
    };
    const ShardConfig& config_;
    std::mutex mutex_;  // guards entries_
    std::deque<Entry> entries_;
};

}  // namespace belfry::shard
