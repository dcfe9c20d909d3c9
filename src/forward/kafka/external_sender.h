#pragma once

#include "forward/kafka/sent_offsets.h"
#include "kafka/bridge_checkpoint.h"
#include "kafka/client/external_client.h"

#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace belfry::forward {

/// Sends the records of a topic on to an external Kafka, each once: how far it is stands there, too, as the position of a group,
/// and is committed in one transaction with the records. A record that is too large for that Kafka is split if it is Belfry's
/// own. Any other record that it rejects for its size or content is skipped, counted and logged.
class ExternalSender {
  public:
    /// Called on the sender's thread.
    struct Reports {
        std::function<void(const std::string& message)> skipped;  // a record that the external broker rejected
        std::function<void(const std::string& error)> failing;    // "": forwarding works again
    };
    /// Makes the WAL keep the records of a built-in topic. Null for other topics, which have their own retention.
    using Hold = std::shared_ptr<queue::Consumer>;
    [[nodiscard]] static Hold hold(kafka::Broker& broker, const kafka::TopicOutlet& outlet);
    /// The broker and `outlet` outlive it. `installation` tells this Belfry from others that write there. What the topic has
    /// is sent first. It advances `held`, and takes a hold of its own if that is null.
    [[nodiscard]] static Result<std::unique_ptr<ExternalSender>> open(kafka::Broker& broker,
                                                                      const kafka::TopicOutlet& outlet,
                                                                      std::string_view installation,
                                                                      Reports reports,
                                                                      Hold held = nullptr);
    ~ExternalSender();
    ExternalSender(const ExternalSender&) = delete;
    ExternalSender& operator=(const ExternalSender&) = delete;

  private:
    using Positions = std::vector<uint64_t>;  // by partition of the topic here
    /// One message on the external broker: a record, or a piece of a built-in topic's record.
    struct MessageId {
        size_t partition = 0;
        int64_t offset = 0;
        size_t piece = 0;
        friend auto operator<=>(const MessageId&, const MessageId&) = default;
    };
    using Partitioner = decltype(&rd_kafka_msg_partitioner_random);
    struct Outgoing {
        MessageId id;
        size_t bytes = 0;
        Partitioner partitioner = nullptr;                       // null: it follows its source partition
        rd_kafka_resp_err_t error = RD_KAFKA_RESP_ERR_NO_ERROR;  // of its delivery
    };

    ExternalSender(kafka::Broker& broker, const kafka::TopicOutlet& outlet, std::string id, Reports reports)
        : broker_(broker), outlet_(outlet), id_(std::move(id)), reports_(std::move(reports)) {}
    [[nodiscard]] Result<kafka::ExternalClient> open_producer();
    void run();
    /// Returns at shutdown, when the producer needs other settings, or with an error, which `run` retries.
    [[nodiscard]] Status send_all();
    /// The consumer group that holds this part of the offsets.
    [[nodiscard]] std::string group_of(size_t part) const;
    /// Also sets `topic_id_`.
    [[nodiscard]] Result<SentOffsets> read_positions();
    /// Moves back the positions that are ahead of this data directory. True: there were some.
    [[nodiscard]] bool rewind(const kafka::Topic& topic, SentOffsets& sent);
    /// False: the checkpoint does not cover them.
    [[nodiscard]] bool save_checkpoint(const kafka::Topic& topic, const Positions& positions);
    /// Resets positions that belong to an earlier topic of the same name. False: this node's copy of the topic may be behind.
    [[nodiscard]] bool adopt(const kafka::Topic& topic, Positions& positions);
    /// One transaction; false when there is nothing to send.
    [[nodiscard]] Result<bool> send_some(rd_kafka_t* producer, const kafka::Topic& topic, Positions& positions);
    [[nodiscard]] Status produce(rd_kafka_t* producer, const kafka::BatchRecord& record, MessageId id, bool is_ordered);
    [[nodiscard]] Status produce_pieces(rd_kafka_t* producer,
                                        const kafka::Topic& topic,
                                        size_t partition,
                                        kafka::BatchRecord record);
    /// Fails if the destination topic was deleted since this producer first saw it.
    [[nodiscard]] Status check_destination(rd_kafka_t* producer);
    /// Waits for the transaction's messages. `too_large`: some were rejected, and the next attempt avoids that.
    [[nodiscard]] Status flush(rd_kafka_t* producer);
    void report_skipped();
    [[nodiscard]] Status commit(rd_kafka_t* producer, const SentOffsets& sent);
    /// A transaction without records.
    [[nodiscard]] Status commit_alone(rd_kafka_t* producer, const SentOffsets& sent);
    /// Keeps the committed offsets of an idle sender current, and keeps them from expiring.
    [[nodiscard]] Status refresh(rd_kafka_t* producer, const kafka::Topic& topic, const Positions& positions);
    void keep_log(const kafka::Topic& topic, const Positions& positions);

    kafka::Broker& broker_;
    const kafka::TopicOutlet& outlet_;
    const std::string id_;  // of its transactions and of the group
    Hold hold_;
    const Reports reports_;
    std::optional<kafka::BridgeCheckpoint> checkpoint_;  // named after the external cluster
    kafka::Broker::Offsets checkpointed_;
    SentOffsets committed_;
    int64_t committed_ms_ = 0;           // monotonic
    size_t first_partition_ = 0;         // rotates, so that a backlog in one partition does not starve the others
    Partitioner partitioner_ = nullptr;  // of the properties
    uint64_t topic_id_ = 0;              // that the positions belong to; 0: unknown, or a built-in topic
    size_t batch_bytes_ = 0;             // the producer's batch.size; halved when a batch is too large for the broker
    std::deque<Outgoing> outgoing_;      // of the open transaction; delivery reports point into it
    std::map<MessageId, rd_kafka_resp_err_t> rejected_;  // when sent alone
    size_t singles_left_ = 0;                    // messages that get a batch each, to find an invalid one among them
    std::optional<std::string> destination_id_;  // nothing: this producer has not seen the topic yet
    kafka::HandshakeError handshake_error_;      // of the current producer
    bool is_failing_ = false;
    std::atomic<bool> stopping_{false};
    std::thread thread_;
};

}  // namespace belfry::forward
