#pragma once

#include "kafka/client/external_client.h"
#include "shard/committed_offset.h"
#include "shard/config/shard_config.h"

#include <atomic>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

namespace belfry::shard {

/// This node's membership in the consumer group, which assigns the shards. It fetches no records.
class ShardGroup {
  public:
    enum class Change {
        assigned,
        revoked,  // the next owner waits until the listener returns
        lost,     // another node may already own them
    };
    /// Runs on the group's thread.
    using Listener = std::function<void(Change, const std::vector<uint32_t>& shards)>;

    /// A member that returns under the same `instance_id` within the session timeout keeps its shards.
    [[nodiscard]] static Result<std::unique_ptr<ShardGroup>> join(const ShardConfig& config,
                                                                  const std::string& instance_id,
                                                                  Listener listener);
    ~ShardGroup();
    ShardGroup(const ShardGroup&) = delete;
    ShardGroup& operator=(const ShardGroup&) = delete;

    /// Shards resume at the offset in their checkpoint; this one only ends their replay. Does not block. Any thread.
    void commit(uint32_t shard, const CommittedOffset& committed);
    /// Leaves and joins again, if the last rebalance has ended without new shards. Does not block. Any thread.
    void request_rebalance() { wants_rebalance_ = true; }
    /// A suspended member hands its shards over and stays out of the group. Does not block. Any thread.
    void set_suspended(bool is_suspended) { is_suspended_ = is_suspended; }
    [[nodiscard]] bool is_suspended() const { return is_suspended_; }
    /// The last error of the group; empty after a rebalance. Any thread.
    [[nodiscard]] std::string problem() const;
    /// It waits for an assignment. Any thread.
    [[nodiscard]] bool is_joining() const { return is_joining_ && !is_suspended_; }
    /// The membership has ended for good, for example because another process has used its instance ID.
    [[nodiscard]] bool has_failed() const {
        return rd_kafka_fatal_error(client_.get(), nullptr, 0) != RD_KAFKA_RESP_ERR_NO_ERROR;
    }

  private:
    ShardGroup(std::string topic, Listener listener) : topic_(std::move(topic)), listener_(std::move(listener)) {}
    [[nodiscard]] Status subscribe();
    void run();
    void rebalance(rd_kafka_resp_err_t event, rd_kafka_topic_partition_list_t& partitions);
    void set_problem(std::string problem);

    const std::string topic_;
    const Listener listener_;
    mutable std::mutex mutex_;  // guards problem_
    std::string problem_;
    std::atomic<bool> is_stopping_{false};
    std::atomic<bool> wants_rebalance_{false};
    std::atomic<bool> is_joining_{true};
    std::atomic<bool> is_suspended_{false};
    bool has_empty_assignment_ = false;
    kafka::ExternalClient client_;
    std::thread thread_;
};

}  // namespace belfry::shard
