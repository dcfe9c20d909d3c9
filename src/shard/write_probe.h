#pragma once

#include "kafka/client/external_client.h"
#include "shard/config/shard_config.h"

#include <memory>
#include <optional>

namespace belfry::shard {

/// One test write to every partition, larger than any MTU. It has connections of its own, so that it blocks no other request.
/// One thread.
class WriteProbe {
  public:
    /// `prepare` is as for `kafka::open_client`.
    [[nodiscard]] static Result<std::unique_ptr<WriteProbe>> send(const ShardConfig& config,
                                                                  int64_t timeout_ms,
                                                                  const std::function<void(rd_kafka_conf_t&)>& prepare);
    /// The outcome, once every partition has responded or timed out. Does not block.
    [[nodiscard]] std::optional<rd_kafka_resp_err_t> poll();

  private:
    size_t pending_ = 0;
    rd_kafka_resp_err_t error_ = RD_KAFKA_RESP_ERR_NO_ERROR;
    kafka::ExternalClient client_;
};

}  // namespace belfry::shard
