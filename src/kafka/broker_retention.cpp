// retention.ms, retention.bytes and kafka.retention_bytes. The leader moves each partition's start offset, and followers
// learn it from the log.
#include "base/log.h"
#include "kafka/broker.h"
#include "kafka/size_limit.h"
#include "kafka/stats.h"
#include "kafka/topic_settings.h"

#include <numeric>

namespace belfry::kafka {
namespace {

/// `live` is by partition ID.
std::vector<uint64_t> partition_bytes(const Topic& topic, const std::vector<uint64_t>& live) {
    std::vector<uint64_t> out;
    out.reserve(topic.partitions.size());
    for (const auto& partition : topic.partitions)
        out.push_back(partition->slot_id() < live.size() ? live[partition->slot_id()] : 0);
    return out;
}

uint64_t sum_of(const std::vector<uint64_t>& bytes) {
    return std::accumulate(bytes.begin(), bytes.end(), uint64_t{0});
}

}  // namespace

Status Broker::apply_retention() {
    const int64_t now_ms = clock_.settled_ms();
    std::vector<NewBegin> moved;
    for (const TopicPtr& topic : all_topics()) {
        const int64_t kept_ms = keep_compacted_ms(topic->info, config_);
        const uint64_t kept_bytes = keep_bytes(topic->info);
        if (kept_ms == INT64_MAX && kept_bytes == UINT64_MAX) continue;
        for (uint32_t i = 0; i < topic->partitions.size(); ++i) {
            Partition& partition = *topic->partitions[i];
            const uint64_t before = partition.begin();
            const uint64_t begin = TRY(partition.retained_from(now_ms - kept_ms, kept_bytes));
            if (begin > before) moved.push_back({topic, i, begin});
        }
    }
    TRY(move_begins(moved));
    return evict();  // last, so that expired records give up their space first
}

Status Broker::evict() {
    if (config_.retention_bytes == 0 || queue_.log_use().used_bytes <= config_.retention_bytes) return {};
    const std::vector<TopicPtr> topics = all_topics();
    const std::vector<uint64_t> live = TRY(queue_.live_bytes());
    std::vector<TopicSize> sizes;
    sizes.reserve(topics.size());
    for (const TopicPtr& topic : topics)
        sizes.push_back({.bytes = sum_of(partition_bytes(*topic, live)), .is_protected = is_protected(topic->info)});
    const std::vector<uint64_t> excess = plan_eviction(sizes, sum_of(live), config_.retention_bytes);
    std::vector<NewBegin> moved;
    uint64_t total_bytes = 0;
    for (size_t t = 0; t < topics.size(); ++t) {
        if (excess[t] == 0) continue;
        const std::vector<uint64_t> bytes = partition_bytes(*topics[t], live);
        const uint64_t size = common_size(bytes, excess[t]);
        uint64_t dropped = 0;  // whole batches go, so the first partitions may be enough
        for (uint32_t i = 0; i < bytes.size() && dropped < excess[t]; ++i) {
            if (bytes[i] <= size) continue;
            const Partition::Evicted evicted = TRY(topics[t]->partitions[i]->eviction_point(bytes[i], size));
            dropped += evicted.bytes;
            if (evicted.bytes > 0) moved.push_back({topics[t], i, evicted.begin});
        }
        total_bytes += dropped;
        if (dropped > 0 && evicted_topics_.insert(topics[t]->info.id).second)
            log_warn("kafka", "topics exceed kafka.retention_bytes; deleting the oldest records of a topic",
                     {{"tenant", topics[t]->info.tenant}, {"topic", topics[t]->info.name}, {"bytes", sizes[t].bytes}});
    }
    TRY(move_begins(moved));
    evicted_bytes.add(total_bytes);
    return {};
}

Status Broker::move_begins(const std::vector<NewBegin>& moved) {
    if (moved.empty()) return {};
    std::vector<Change> changes(moved.size());
    std::string record;
    for (size_t i = 0; i < moved.size(); ++i) {
        changes[i].begin = {{moved[i].topic->info.id, moved[i].partition}, moved[i].offset};
        record += encode(changes[i]);  // fields of one record may repeat
    }
    queue::Ticket ticket;
    {
        const std::lock_guard lock(mutex_);
        unsaved_bytes_ += record.size();
        ticket = TRY(append(std::move(record))).last;
        for (size_t i = 0; i < moved.size(); ++i)
            if (state_.topics.contains(moved[i].topic->info.id)) state_.apply(changes[i]);
    }
    place_->applied_up_to(TRY(ticket.wait()) + 1);
    for (const NewBegin& one : moved)
        one.topic->partitions[one.partition]->set_begin(one.offset);
    return {};
}

void Broker::report_producer_limit() {
    const queue::LogUse use = queue_.log_use();
    if (std::exchange(reported_limit_, use.limit) == use.limit) return;
    if (use.limit == queue::ProducerLimit::none) {
        log_info("kafka", "accepting producers again", {{"bytes", use.used_bytes}});
        return;
    }
    const Result<std::vector<uint64_t>> live = queue_.live_bytes();
    TopicInfo largest;
    uint64_t largest_bytes = 0;
    for (const TopicPtr& topic : all_topics()) {
        const uint64_t bytes = live.ok() ? sum_of(partition_bytes(*topic, *live)) : 0;
        if (bytes <= largest_bytes) continue;
        largest = topic->info;
        largest_bytes = bytes;
    }
    log_error("kafka", "rejecting producers",
              {{"reason", describe(use.limit, config_)},
               {"bytes", use.used_bytes},
               {"largest_topic", largest.name},
               {"tenant", largest.tenant},
               {"topic_bytes", largest_bytes}});
}

}  // namespace belfry::kafka
