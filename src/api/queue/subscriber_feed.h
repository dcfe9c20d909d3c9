#pragma once

#include "kafka/kafka_config.h"
#include "kafka/transaction_scan.h"

#include <cstdint>
#include <optional>
#include <string>

namespace belfry::api {

/// Builds the messages that a subscriber gets from one partition. One thread.
class SubscriberFeed {
  public:
    enum class Mode : uint8_t {
        records,       // committed records in offset order
        transactions,  // committed transactions in ID order, one after the other
    };
    SubscriberFeed(Mode mode, uint32_t partition, uint64_t from, const kafka::KafkaConfig& config);

    struct Message {
        std::string text;        // "": nothing to send
        uint64_t oversized = 0;  // records that are sent without their content
        bool has_more = false;   // the next call may yield a message without a new commit
    };
    /// Advances past the message, so the caller keeps it until it is sent. After an error nothing is skipped.
    [[nodiscard]] Result<Message> next(const kafka::Partition& partition);
    /// Frees what was read ahead.
    void release();

  private:
    class Builder;
    /// Where the transaction that is being sent continues.
    struct Current {
        kafka::TransactionReader reader;
        queue::RecordPtr batch;  // null: the next one has to be read
        int64_t next_record = 0;
    };
    [[nodiscard]] Result<Message> next_records(const kafka::Partition& partition);
    [[nodiscard]] Result<Message> next_of_transaction(const kafka::Partition& partition);
    /// Moves the scan to the next committed transaction, if it finds one within its budget.
    [[nodiscard]] Result<std::optional<kafka::TransactionReader>> find_committed(const kafka::Partition& partition);
    /// True when the transaction is complete.
    [[nodiscard]] static Result<bool> fill(const kafka::Partition& partition, Current& current, Builder& message);

    const Mode mode_;
    const uint32_t partition_;
    const size_t record_json_bytes_max_;
    uint64_t next_offset_;     // of Mode::records
    uint64_t counted_to_ = 0;  // the offsets below it are delivered, or counted in `expired_`
    uint64_t expired_ = 0;     // for the next message
    kafka::TransactionScan scan_;
    std::optional<Current> current_;
};

}  // namespace belfry::api
