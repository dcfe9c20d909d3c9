#include "shard/group.h"

#include "base/log.h"

#include <pthread.h>
#include <span>

namespace belfry::shard {

Result<std::unique_ptr<ShardGroup>> ShardGroup::join(const ShardConfig& config,
                                                     const std::string& instance_id,
                                                     Listener listener) {
    constexpr int64_t HEARTBEAT_MS = 1'000;  // members learn of a rebalance through their heartbeats
    std::unique_ptr<ShardGroup> out(new ShardGroup(config.topic, std::move(listener)));
    const auto set_callbacks = [&](rd_kafka_conf_t& conf) {
        rd_kafka_conf_set_opaque(&conf, out.get());
        rd_kafka_conf_set_rebalance_cb(
            &conf, [](rd_kafka_t*, rd_kafka_resp_err_t event, rd_kafka_topic_partition_list_t* partitions,
                      void* group) { static_cast<ShardGroup*>(group)->rebalance(event, *partitions); });
    };
    out->client_ =
        TRY(kafka::open_client(RD_KAFKA_CONSUMER, {config.brokers, config.properties},
                               {{"group.id", config.topic},
                                {"group.instance.id", instance_id},
                                {"partition.assignment.strategy", "cooperative-sticky"},
                                {"session.timeout.ms", std::to_string(config.session_timeout_ms)},
                                {"heartbeat.interval.ms", std::to_string(HEARTBEAT_MS)},
                                {"enable.auto.commit", "false"}},
                               {{"client.id", "belfry"}, {"reconnect.backoff.max.ms", "2000"}}, set_callbacks));
    (void)rd_kafka_poll_set_consumer(out->client_.get());
    TRY(out->subscribe());
    out->thread_ = std::thread([group = out.get()] { group->run(); });
    return out;
}

Status ShardGroup::subscribe() {
    const kafka::PartitionList topics(rd_kafka_topic_partition_list_new(1));
    rd_kafka_topic_partition_list_add(topics.get(), topic_.c_str(), RD_KAFKA_PARTITION_UA);
    if (const auto error = rd_kafka_subscribe(client_.get(), topics.get()); error != RD_KAFKA_RESP_ERR_NO_ERROR)
        return make_error(Code::invalid, "shards.topic: {}", rd_kafka_err2str(error));
    return {};
}

ShardGroup::~ShardGroup() {
    is_stopping_ = true;
    if (thread_.joinable()) thread_.join();
}

void ShardGroup::run() {
    ::pthread_setname_np(::pthread_self(), "shard-group");
    for (bool is_subscribed = true; !is_stopping_;) {
        const kafka::ExternalMessage message(rd_kafka_consumer_poll(client_.get(), 250));
        if (message && message->err != RD_KAFKA_RESP_ERR_NO_ERROR) set_problem(rd_kafka_message_errstr(message.get()));
        const bool is_suspended = is_suspended_;
        const bool rejoins =
            wants_rebalance_.exchange(false) && !is_suspended && std::exchange(has_empty_assignment_, false);
        if (rejoins) log_warn("shard", "no shard has an owner; rejoining the consumer group", {{"group", topic_}});
        if ((rejoins || is_suspended) && std::exchange(is_subscribed, false))
            (void)rd_kafka_unsubscribe(client_.get());  // unlike a shutdown, this ends a static membership
        if (is_suspended || std::exchange(is_subscribed, true)) continue;
        is_joining_ = true;
        if (const Status subscribed = subscribe(); !subscribed.ok()) set_problem(subscribed.error().message);
    }
}

void ShardGroup::rebalance(rd_kafka_resp_err_t event, rd_kafka_topic_partition_list_t& partitions) {
    const bool is_assigned = event == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS;
    std::vector<uint32_t> shards;
    for (rd_kafka_topic_partition_t& partition : std::span(partitions.elems, static_cast<size_t>(partitions.cnt))) {
        shards.push_back(static_cast<uint32_t>(partition.partition));
        partition.offset = RD_KAFKA_OFFSET_END;
    }
    is_joining_ = !is_assigned;
    has_empty_assignment_ = is_assigned && shards.empty();
    const bool is_lost = !is_assigned && rd_kafka_assignment_lost(client_.get()) != 0;
    if (!is_stopping_) listener_(is_assigned ? Change::assigned : is_lost ? Change::lost : Change::revoked, shards);
    const auto change = is_assigned ? rd_kafka_incremental_assign : rd_kafka_incremental_unassign;
    if (rd_kafka_error_t* const error = change(client_.get(), &partitions)) rd_kafka_error_destroy(error);
    if (!is_assigned) return;
    (void)rd_kafka_pause_partitions(client_.get(), &partitions);
    set_problem("");
}

void ShardGroup::commit(uint32_t shard, const CommittedOffset& committed) {
    const kafka::PartitionList offsets(rd_kafka_topic_partition_list_new(1));
    auto& entry = *rd_kafka_topic_partition_list_add(offsets.get(), topic_.c_str(), static_cast<int32_t>(shard));
    entry.offset = committed.offset;
    if (!committed.metadata.empty()) {
        entry.metadata = rd_kafka_mem_malloc(nullptr, committed.metadata.size());  // the list frees it
        entry.metadata_size = committed.metadata.copy(static_cast<char*>(entry.metadata), committed.metadata.size());
    }
    (void)rd_kafka_commit(client_.get(), offsets.get(), 1);
}

void ShardGroup::set_problem(std::string problem) {
    const std::lock_guard lock(mutex_);
    problem_ = std::move(problem);
}

std::string ShardGroup::problem() const {
    const std::lock_guard lock(mutex_);
    return problem_;
}

}  // namespace belfry::shard
