#include "shard/partition_reader.h"

namespace belfry::shard {

PartitionReader::PartitionReader(const ShardTopic& topic, const std::string& name, uint32_t partition, int64_t offset)
    : topic_(rd_kafka_topic_new(topic.consumer(), name.c_str(), nullptr)), partition_(static_cast<int32_t>(partition)) {
    INVARIANT(topic_ != nullptr, "the broker has accepted the topic's name");
    const int started = rd_kafka_consume_start(topic_, partition_, offset);
    INVARIANT(started == 0, "the partition and the offset are valid");
}

PartitionReader::~PartitionReader() {
    (void)rd_kafka_consume_stop(topic_, partition_);
    rd_kafka_topic_destroy(topic_);
}

Result<kafka::ExternalMessage> PartitionReader::poll(int timeout_ms) {
    kafka::ExternalMessage message(rd_kafka_consume(topic_, partition_, timeout_ms));
    while (message && message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
        is_at_end_ = true;
        message.reset(rd_kafka_consume(topic_, partition_, 0));
    }
    if (message && message->err == RD_KAFKA_RESP_ERR_NO_ERROR) is_at_end_ = false;
    if (!message || message->err == RD_KAFKA_RESP_ERR_NO_ERROR) return message;
    const bool is_gap =
        message->err == RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET || message->err == RD_KAFKA_RESP_ERR_OFFSET_OUT_OF_RANGE;
    return make_error(is_gap ? Code::not_found : Code::unavailable, "{}", rd_kafka_message_errstr(message.get()));
}

}  // namespace belfry::shard
