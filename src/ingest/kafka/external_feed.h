#pragma once

#include "ingest/kafka/record_intake.h"
#include "kafka/bridge_checkpoint.h"
#include "kafka/client/external_client.h"
#include "kafka/group_admin.h"

#include <atomic>
#include <map>
#include <memory>
#include <set>
#include <thread>

namespace belfry::ingest::kafka {

/// Takes in the records of an external Kafka's topic, each at least once. Its place is the position of its consumer group
/// there (`belfry`, unless the properties set `group.id`), which it saves when the records are stored here.
class ExternalFeed {
  public:
    /// Called on the feed's thread, every few seconds. "": the topic is available.
    using Failing = std::function<void(const std::string& error)>;
    /// The broker, `send` and the intake outlive it. `installation` tells this Belfry from others, so that it has its
    /// partitions back at once after a restart.
    [[nodiscard]] static Result<std::unique_ptr<ExternalFeed>> open(
        belfry::kafka::Broker& broker,
        const belfry::kafka::TopicIntake& intake,
        const RecordIntake::Send& send,
        std::string_view installation,
        Failing failing = nullptr,
        std::string_view group = belfry::kafka::INGESTION_GROUP);
    ~ExternalFeed();
    ExternalFeed(const ExternalFeed&) = delete;
    ExternalFeed& operator=(const ExternalFeed&) = delete;

  private:
    ExternalFeed(const belfry::kafka::TopicIntake& intake,
                 const RecordIntake::Send& send,
                 belfry::kafka::BridgeCheckpoint checkpoint,
                 Failing failing)
        : intake_(intake), send_(send), checkpoint_(std::move(checkpoint)), failing_(std::move(failing)) {}
    /// Replaces the client, which then starts at the committed offsets.
    [[nodiscard]] Status connect();
    /// A fatal error is final for a client, as when the former leader rejoined the group under the same instance ID.
    void reconnect_if_failed();
    void run();
    /// The client would otherwise continue in a recreated topic at the offsets of the old one.
    void rewind_if_recreated(std::string id);
    /// Called by the client while it is polled.
    void rebalance(rd_kafka_resp_err_t event, rd_kafka_topic_partition_list_t& partitions);
    /// Sets the start offset of those partitions whose committed offset is ahead of the checkpoint.
    [[nodiscard]] Status rewind_if_restored(rd_kafka_topic_partition_list_t& partitions);
    void commit(rd_kafka_topic_partition_list_t& offsets) const;
    /// Waits a moment for the first record, and takes those that are there.
    [[nodiscard]] belfry::kafka::PartitionList take(RecordIntake& to);
    /// Reports the offsets before this record that were deleted before the group consumed them.
    void count_expired(int32_t partition, int64_t offset);

    const belfry::kafka::TopicIntake& intake_;
    const RecordIntake::Send& send_;
    const belfry::kafka::BridgeCheckpoint checkpoint_;  // its name is the metadata of the offsets that it covers
    const Failing failing_;
    belfry::kafka::ClientSettings required_settings_;
    belfry::kafka::ClientSettings default_settings_;
    std::string topic_id_;                     // empty: not known
    std::map<int32_t, int64_t> next_offsets_;  // by partition
    std::set<int32_t> rewound_;                // partitions whose committed offset is ahead of what was ingested
    std::atomic<bool> stopping_{false};
    belfry::kafka::HandshakeError handshake_error_;
    belfry::kafka::ExternalClient client_;
    std::thread thread_;
};

}  // namespace belfry::ingest::kafka
