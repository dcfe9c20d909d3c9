#include "shard/partition_reader.h"

namespace belfry::shard {

PartitionReader::PartitionReader(ShardTopic& topic,
                                 FetchClient& fetcher,
                                 const Clock& clock,
                                 const std::string& name,
                                 uint32_t partition,
                                 int64_t offset)
    : topic_(topic),
      fetcher_(fetcher),
      clock_(clock),
      name_(name),
      partition_(static_cast<int32_t>(partition)),
      offset_(offset) {
    start();
}

PartitionReader::~PartitionReader() {
    stop();
}

void PartitionReader::start() {
    client_ = fetcher_.handle();
    handle_ = rd_kafka_topic_new(client_.get(), name_.c_str(), nullptr);
    INVARIANT(handle_ != nullptr, "the broker has accepted the topic's name");
    const int started = rd_kafka_consume_start(handle_, partition_, offset_);
    INVARIANT(started == 0, "the partition and the offset are valid");
    checked_ms_ = clock_.monotonic_ms();
    was_behind_ = is_at_end_ = false;
}

void PartitionReader::stop() {
    (void)rd_kafka_consume_stop(handle_, partition_);
    rd_kafka_topic_destroy(handle_);
}

void PartitionReader::seek(int64_t offset) {
    stop();
    offset_ = offset;
    start();
}

// After repeated broker failures, librdkafka can stop fetching without an error.
bool PartitionReader::has_stalled() {
    constexpr int64_t CHECK_INTERVAL_MS = 5'000;
    constexpr int DOUBLINGS_MAX = 4;  // of the interval, so that a fetch over a slow link can finish
    const int64_t now_ms = clock_.monotonic_ms();
    if (now_ms - checked_ms_ < (CHECK_INTERVAL_MS << std::min(replacements_, DOUBLINGS_MAX))) return false;
    checked_ms_ = now_ms;
    const bool was_behind = std::exchange(was_behind_, false);
    if (!topic_.problem().empty()) return false;
    const Result<std::vector<int64_t>> ends = topic_.end_offsets(now_ms - CHECK_INTERVAL_MS / 2);
    was_behind_ = ends.ok() && (*ends)[static_cast<size_t>(partition_)] > offset_;
    return was_behind && was_behind_;
}

Result<kafka::ExternalMessage> PartitionReader::poll(int timeout_ms) {
    if (timeout_ms > 0 && client_ != fetcher_.handle()) {
        stop();
        start();
    }
    if (timeout_ms > 0) rd_kafka_poll(client_.get(), 0);
    kafka::ExternalMessage message(rd_kafka_consume(handle_, partition_, timeout_ms));
    while (message && message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
        is_at_end_ = true;
        replacements_ = 0;
        offset_ = std::max(offset_, message->offset);  // past any transaction markers
        message.reset(rd_kafka_consume(handle_, partition_, 0));
    }
    if (message && message->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
        offset_ = message->offset + 1;
        checked_ms_ = clock_.monotonic_ms();
        was_behind_ = is_at_end_ = false;
        last_error_.clear();
    }
    if (!message && timeout_ms > 0 && has_stalled()) {
        ++replacements_;
        is_at_end_ = false;
        const Status replaced = fetcher_.replace(client_);
        return make_error(Code::timeout, "fetching from Kafka has stalled at offset {}{}; {}", offset_, last_error_,
                          replaced.ok() ? "reconnecting" : replaced.error().message);
    }
    if (!message || message->err == RD_KAFKA_RESP_ERR_NO_ERROR) return message;
    last_error_ = fmt::format(" ({})", rd_kafka_message_errstr(message.get()));
    const bool is_gap =
        message->err == RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET || message->err == RD_KAFKA_RESP_ERR_OFFSET_OUT_OF_RANGE;
    return make_error(is_gap ? Code::not_found : Code::unavailable, "{}", rd_kafka_message_errstr(message.get()));
}

}  // namespace belfry::shard
