#include "api/queue/subscriber_feed.h"

#include "api/queue/record_json.h"
#include "base/json.h"
#include "base/log.h"
#include "kafka/record_reader.h"
#include "kafka/stats.h"

namespace belfry::api {
namespace {

constexpr size_t MESSAGE_RECORDS = 100;  // of the record stream
constexpr size_t MESSAGE_BYTES = 256UL << 10;
constexpr size_t RECORD_JSON_BYTES_MIN = 4UL << 20;
constexpr size_t DECODED_BYTES_MAX = 256UL << 20;
constexpr int64_t SKIP_BYTES = 4LL << 20;  // per call, because all subscribers share one thread

/// The largest batch fits in base64. Only a record that its producer compressed, or that Belfry built, can exceed it.
size_t record_json_bytes_max(const kafka::KafkaConfig& config) {
    return std::max<size_t>(RECORD_JSON_BYTES_MIN, config.record_bytes_max / 2 * 3);
}

/// Nothing when it exceeds `bytes_max`.
std::optional<std::string> record_json(uint32_t partition, const kafka::BatchRecord& record, size_t bytes_max) {
    if (record.value.value_or("").size() > bytes_max) return std::nullopt;
    // Escaping makes a control character six times as long.
    for (const Base64 base64 : {Base64::if_binary, Base64::always}) {
        JsonWriter json;
        write_record(json, partition, record, base64);
        if (json.text().size() <= bytes_max) return json.take();
    }
    return std::nullopt;
}

}  // namespace

/// An object that begins with the array "records".
class SubscriberFeed::Builder {
  public:
    explicit Builder(const SubscriberFeed& feed) : feed_(feed) { json_.begin_object().key("records").begin_array(); }

    void add(const kafka::BatchRecord& record) {
        ++count_;
        if (const auto text = record_json(feed_.partition_, record, feed_.record_json_bytes_max_)) {
            json_.raw(*text);
            return;
        }
        ++oversized_;  // the subscriber can fetch it over HTTP
        json_.begin_object()
            .field("partition", feed_.partition_)
            .field("offset", record.offset)
            .field("time_ms", record.timestamp_ms)
            .field("too_large", true)
            .end_object();
    }
    [[nodiscard]] size_t count() const { return count_; }
    [[nodiscard]] bool is_full() const { return json_.text().size() >= MESSAGE_BYTES; }
    /// For further fields.
    JsonWriter& end_records() { return json_.end_array(); }
    [[nodiscard]] Message finish() {
        if (feed_.expired_ > 0) json_.field("expired_offsets", feed_.expired_);
        json_.end_object();
        return {.text = json_.take(), .oversized = oversized_, .has_more = true};
    }

  private:
    const SubscriberFeed& feed_;
    JsonWriter json_;
    size_t count_ = 0;
    uint64_t oversized_ = 0;
};

SubscriberFeed::SubscriberFeed(Mode mode, uint32_t partition, uint64_t from, const kafka::KafkaConfig& config)
    : mode_(mode),
      partition_(partition),
      record_json_bytes_max_(record_json_bytes_max(config)),
      next_offset_(from),
      scan_(from) {}

Result<SubscriberFeed::Message> SubscriberFeed::next(const kafka::Partition& partition) {
    const uint64_t at = std::max(counted_to_, mode_ == Mode::records ? next_offset_ : scan_.offset());
    counted_to_ = std::max(at, partition.begin());
    expired_ += counted_to_ - at;
    Message out = TRY(mode_ == Mode::records ? next_records(partition) : next_of_transaction(partition));
    if (!out.text.empty()) expired_ = 0;
    return out;
}

void SubscriberFeed::release() {
    scan_.release();
    if (current_) current_->reader.release();
}

Result<SubscriberFeed::Message> SubscriberFeed::next_records(const kafka::Partition& partition) {
    Builder message(*this);
    next_offset_ = TRY(kafka::read_records(partition, {.from = next_offset_}, [&](const kafka::BatchRecord& record) {
        message.add(record);
        return message.count() < MESSAGE_RECORDS && !message.is_full();
    }));
    if (message.count() == 0) return Message();
    message.end_records();
    return message.finish();
}

// Transactions that begin below the last stable offset have ended, so an open one holds back all later ones.
Result<std::optional<kafka::TransactionReader>> SubscriberFeed::find_committed(const kafka::Partition& partition) {
    const uint64_t stable_end = partition.stable_end();
    int64_t budget_bytes = SKIP_BYTES;
    while (true) {
        auto found = TRY(scan_.find(partition, stable_end, budget_bytes));
        if (!found || !found->was_aborted(partition)) return found;
        scan_.pass();
    }
}

Result<bool> SubscriberFeed::fill(const kafka::Partition& partition, Current& current, Builder& message) {
    while (true) {
        if (!current.batch) current.batch = TRY(current.reader.next(partition));
        if (!current.batch) return true;
        bool has_rest = false;
        const Status read = kafka::each_record(current.batch->payload, static_cast<int64_t>(current.batch->offset),
                                               DECODED_BYTES_MAX, [&](const kafka::BatchRecord& record) {
                                                   if (record.offset < current.next_record) return true;
                                                   has_rest = message.is_full();
                                                   if (has_rest) return false;
                                                   message.add(record);
                                                   current.next_record = record.offset + 1;
                                                   return true;
                                               });
        if (has_rest) return false;
        if (!read.ok()) {
            kafka::unreadable_batches.add();
            static LogLimiter limiter;
            uint64_t suppressed = 0;
            if (limiter.allow(&suppressed))
                log_error(
                    "queue", "skipped a batch whose records cannot be decoded",
                    {{"offset", current.batch->offset}, {"error", read.error().message}, {"suppressed", suppressed}});
        }
        current.batch = nullptr;
    }
}

Result<SubscriberFeed::Message> SubscriberFeed::next_of_transaction(const kafka::Partition& partition) {
    if (!current_) {
        const uint64_t before = scan_.offset();
        std::optional<kafka::TransactionReader> found = TRY(find_committed(partition));
        if (!found) return Message{.text = "", .has_more = scan_.offset() > before};
        scan_.pass();
        current_ = Current{.reader = *std::move(found), .batch = nullptr};
    }
    Current current = *current_;  // a failed read leaves the position as it was
    Builder message(*this);
    const bool is_complete = TRY(fill(partition, current, message));
    if (is_complete) TRY(find_committed(partition));  // so that `next` lies past its marker, and the lag reaches 0
    const bool is_empty = current.next_record == 0;   // compaction has left none of its records
    JsonWriter& json = message.end_records();
    json.field("id", transaction_id(partition_, current.reader.first()))
        .field("partition", partition_)
        .field("time_ms", current.reader.time_ms())
        .field("complete", is_complete);
    if (current.reader.may_be_truncated()) json.field("truncated", true);
    if (is_complete) {
        json.field("next", scan_.offset());
        current_.reset();
    } else {
        current_ = std::move(current);
    }
    return is_empty ? Message{.text = "", .has_more = true} : message.finish();
}

}  // namespace belfry::api
