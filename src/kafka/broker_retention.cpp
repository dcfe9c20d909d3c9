// retention.ms and retention.bytes. The leader moves each partition's start offset, and followers learn it from the log.
#include "kafka/broker.h"
#include "kafka/topic_settings.h"

namespace belfry::kafka {

Status Broker::apply_retention() {
    const int64_t now_ms = clock_.settled_ms();
    std::vector<std::pair<std::shared_ptr<Partition>, Change>> moved;
    std::string record;
    for (const TopicPtr& topic : all_topics()) {
        const int64_t kept_ms = keep_compacted_ms(topic->info, config_);
        const uint64_t kept_bytes = keep_bytes(topic->info);
        if (kept_ms == INT64_MAX && kept_bytes == UINT64_MAX) continue;
        for (uint32_t i = 0; i < topic->partitions.size(); ++i) {
            Partition& partition = *topic->partitions[i];
            const uint64_t before = partition.begin();
            const uint64_t begin = TRY(partition.retained_from(now_ms - kept_ms, kept_bytes));
            if (begin <= before) continue;
            Change change;
            change.begin = {{topic->info.id, i}, begin};
            record += encode(change);  // fields of one record may repeat
            moved.emplace_back(topic->partitions[i], std::move(change));
        }
    }
    if (moved.empty()) return {};
    queue::Ticket ticket;
    {
        const std::lock_guard lock(mutex_);
        unsaved_bytes_ += record.size();
        ticket = TRY(append(std::move(record)));
        for (const auto& [partition, change] : moved)
            if (state_.topics.contains(change.begin->first.topic)) state_.apply(change);
    }
    place_->applied_up_to(TRY(ticket.wait()) + 1);
    for (const auto& [partition, change] : moved)
        partition->set_begin(change.begin->second);
    return {};
}

}  // namespace belfry::kafka
