#pragma once

#include "shard/topic.h"

namespace belfry::shard {

/// Consumes one partition from an offset that the caller stores. One thread; at most one per partition at a time.
class PartitionReader {
  public:
    /// `topic` outlives this.
    PartitionReader(const ShardTopic& topic, const std::string& name, uint32_t partition, int64_t offset);
    ~PartitionReader();
    PartitionReader(const PartitionReader&) = delete;
    PartitionReader& operator=(const PartitionReader&) = delete;

    /// Null if nothing arrives in time. `not_found`: Kafka does not have the offset, and the reader has stopped.
    [[nodiscard]] Result<kafka::ExternalMessage> poll(int timeout_ms);
    /// Whether it has returned all records, as of the last fetch.
    [[nodiscard]] bool is_at_end() const { return is_at_end_; }

  private:
    rd_kafka_topic_t* const topic_;
    const int32_t partition_;
    bool is_at_end_ = false;
};

}  // namespace belfry::shard
