#pragma once

#include "shard/fetch_client.h"
#include "shard/topic.h"

namespace belfry::shard {

/// Consumes one partition from an offset that the caller stores. One thread; at most one per partition at a time.
class PartitionReader {
  public:
    /// The references outlive this.
    PartitionReader(ShardTopic& topic,
                    FetchClient& fetcher,
                    const Clock& clock,
                    const std::string& name,
                    uint32_t partition,
                    int64_t offset);
    ~PartitionReader();
    PartitionReader(const PartitionReader&) = delete;
    PartitionReader& operator=(const PartitionReader&) = delete;

    /// Null if nothing arrives in time. `not_found`: Kafka does not have the offset, and the reader has stopped.
    /// `timeout`: Kafka has records that the client does not fetch, so the client is being replaced.
    /// A call with a timeout above 0 may close the client, so earlier messages must be destroyed first.
    [[nodiscard]] Result<kafka::ExternalMessage> poll(int timeout_ms);
    /// Earlier messages must be destroyed first.
    void seek(int64_t offset);
    /// Whether it has returned all records, as of the last fetch.
    [[nodiscard]] bool is_at_end() const { return is_at_end_; }

  private:
    void start();
    void stop();
    [[nodiscard]] bool has_stalled();

    ShardTopic& topic_;
    FetchClient& fetcher_;
    const Clock& clock_;
    const std::string& name_;
    const int32_t partition_;
    int64_t offset_;  // of the next record
    std::shared_ptr<rd_kafka_t> client_;
    rd_kafka_topic_t* handle_ = nullptr;
    int64_t checked_ms_ = 0;   // monotonic; of the last record or check for a stall
    int replacements_ = 0;     // since it last reached the end
    bool was_behind_ = false;  // at the last check, without a record since
    bool is_at_end_ = false;
    std::string last_error_;  // since the last record, in parentheses
};

}  // namespace belfry::shard
