#include "shard/write_probe.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "shard/producer.h"
#include "shard/record.h"

namespace belfry::shard {
namespace {

constexpr size_t PROBE_BYTES = 16 << 10;

/// A broker or a tunnel cannot compress it.
std::string probe_payload() {
    std::string out;
    while (out.size() < PROBE_BYTES)
        put_le(out, hash64("probe", out.size()));
    return out;
}

}  // namespace

Result<std::unique_ptr<WriteProbe>> WriteProbe::send(const ShardConfig& config,
                                                     int64_t timeout_ms,
                                                     const std::function<void(rd_kafka_conf_t&)>& prepare) {
    auto out = std::make_unique<WriteProbe>();
    const auto set_callbacks = [&](rd_kafka_conf_t& conf) {
        prepare(conf);
        rd_kafka_conf_set_opaque(&conf, out.get());
        rd_kafka_conf_set_dr_msg_cb(&conf, [](rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) {
            auto& probe = *static_cast<WriteProbe*>(opaque);
            if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) probe.error_ = message->err;
            --probe.pending_;
        });
    };
    const kafka::ClientSettings settings{{"enable.idempotence", "false"},
                                         {"delivery.report.only.error", "false"},
                                         {"queue.buffering.max.kbytes", std::to_string(REQUEST_BYTES_MAX >> 10)},
                                         {"queue.buffering.max.messages", "0"}};
    out->client_ = TRY(open_topic_producer(config, timeout_ms, settings, {}, set_callbacks));
    for (Piece& piece : to_all_shards(config.count, RecordKind::probe, probe_payload())) {
        const rd_kafka_resp_err_t error = rd_kafka_producev(
            out->client_.get(), RD_KAFKA_VTYPE_TOPIC, config.topic.c_str(), RD_KAFKA_VTYPE_PARTITION,
            static_cast<int32_t>(piece.shard), RD_KAFKA_VTYPE_MSGFLAGS, RD_KAFKA_MSG_F_COPY, RD_KAFKA_VTYPE_VALUE,
            static_cast<void*>(piece.bytes.data()), piece.bytes.size(), RD_KAFKA_VTYPE_END);
        if (error == RD_KAFKA_RESP_ERR_NO_ERROR)
            ++out->pending_;
        else
            out->error_ = error;
    }
    return out;
}

std::optional<rd_kafka_resp_err_t> WriteProbe::poll() {
    rd_kafka_poll(client_.get(), 0);
    return pending_ == 0 ? std::optional(error_) : std::nullopt;
}

}  // namespace belfry::shard
