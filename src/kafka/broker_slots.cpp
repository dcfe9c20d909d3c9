// Which partition of the log holds which partition of a topic. The log's partition table only grows. Once it is full, new
// partitions reuse the slots of deleted ones.
#include "base/number.h"
#include "kafka/broker.h"

namespace belfry::kafka {

Status Broker::assign_slots(TopicInfo& wanted, const Topic* before) {
    wanted.reused = before != nullptr ? before->info.reused : std::vector<ReusedSlot>();
    const size_t more = wanted.partitions - (before != nullptr ? before->partitions.size() : 0);
    if (more == 0) return {};
    if (wanted.reused.empty()) {
        const Result<uint32_t> declared = queue_.open_topic(queue_name(wanted), wanted.partitions);
        if (declared.ok()) return {};
        if (declared.error().code != Code::exhausted) return declared.error();
    }
    const std::vector<LogSlot> free = free_slots();
    if (free.size() < more)
        return make_error(Code::exhausted, "the topic log has room for {} more partitions, not {}", free.size(), more);
    // This change has no effect. When it is durable, so are the last batches of deleted topics, and their slots' ends are final.
    Change barrier;
    barrier.next_producer_id = 0;
    TRY(write(barrier));
    for (size_t i = 0; i < more; ++i)
        wanted.reused.push_back({.id = free[i].id, .base = queue_.end_offset(free[i].topic, free[i].partition)});
    return {};
}

Result<std::vector<LogSlot>> Broker::open_slots(const TopicInfo& info) {
    std::vector<LogSlot> out;
    if (const auto declared = static_cast<uint32_t>(info.partitions - info.reused.size()); declared > 0) {
        const uint32_t topic = TRY(queue_.open_topic(queue_name(info), declared));
        const std::vector<journal::PartitionId> ids = queue_.partition_ids(topic);
        for (uint32_t i = 0; i < declared; ++i)
            out.push_back({.topic = topic, .partition = i, .id = ids[i]});
    }
    for (const ReusedSlot& slot : info.reused) {
        const std::optional<queue::PartitionAddress> at = queue_.find_partition(slot.id);
        if (!at) return make_error(Code::corrupt, "topic {} refers to unknown log partition {}", info.name, slot.id);
        out.push_back({.topic = at->topic, .partition = at->partition, .id = slot.id, .base = slot.base});
    }
    return out;
}

std::vector<LogSlot> Broker::free_slots() const {
    std::set<uint64_t> live_topics;
    std::set<journal::PartitionId> reused;
    const auto add = [&](const TopicInfo& info) {
        live_topics.insert(info.id);
        for (const ReusedSlot& slot : info.reused)
            reused.insert(slot.id);
    };
    uint32_t next_topic_id = 0;
    {
        const std::lock_guard lock(mutex_);
        next_topic_id = state_.next_topic_id;
        // The two differ after a failed write, and either may prevail.
        for (const auto& [id, info] : state_.topics)
            add(info);
        for (const auto& [key, topic] : topics_)
            add(topic->info);
    }
    std::vector<LogSlot> out;
    const std::vector<std::string> names = queue_.topic_names();
    for (uint32_t topic = 0; topic < names.size(); ++topic) {
        const size_t mark = names[topic].rfind('@');
        if (mark == std::string::npos) continue;
        const auto id = parse_uint(std::string_view(names[topic]).substr(mark + 1));
        if (!id || *id >= next_topic_id || live_topics.contains(*id)) continue;
        const std::vector<journal::PartitionId> ids = queue_.partition_ids(topic);
        for (uint32_t i = 0; i < ids.size(); ++i)
            if (!reused.contains(ids[i])) out.push_back({.topic = topic, .partition = i, .id = ids[i]});
    }
    return out;
}

void Broker::release_free_slots() {
    if (!was_removed(0)) return;  // some live topics may be unknown
    {
        const std::lock_guard lock(mutex_);
        const std::pair now(state_.next_topic_id, state_.topics.size());
        if (std::exchange(released_at_, now) == now) return;
    }
    for (const LogSlot& slot : free_slots())
        queue_.keep_partition(slot.topic, slot.partition, 0, queue::Expiry::by_time);
}

}  // namespace belfry::kafka
