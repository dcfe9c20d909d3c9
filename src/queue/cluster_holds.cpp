// What a node of a cluster retains for other nodes: for lagging replicas, and for readers that move with the leadership.
#include "queue/impl.h"

namespace belfry::queue {

void Queue::hold_for_failover(uint32_t topic, std::string name, FailoverHold hold) {
    Impl& m = *impl_;
    const std::lock_guard lock(m.mutex);
    if (m.find(topic, 0) != nullptr) m.partitions[m.topics[topic].places[0]].holds[std::move(name)] = hold;
}

bool Queue::Impl::is_held_for_cluster(const journal::LogPart& part, uint64_t newer_bytes) const {
    if (shared == nullptr || config.catch_up_ms == 0 || part.archived || needs_space() ||
        newer_bytes > config.retention_bytes || part.newest_ms <= clock.settled_ms() - config.catch_up_ms)
        return false;
    if (part.end_index > shared->replicated_below()) return true;
    for (const auto& [id, end] : part.end_offsets) {
        const auto at = places.find(id);
        if (at == places.end() || at->second == groups_place) continue;
        const PartitionState& partition = partitions[at->second];
        for (const auto& [name, hold] : partition.holds)
            if (hold.from < end && newer_bytes - part.used_bytes < hold.keep_bytes) return true;
        for (const auto& [place, offset] : groups.all())
            if (offset < end && place.partition == partition.number && place.topic == topics[partition.topic].name)
                return true;
    }
    return false;
}

}  // namespace belfry::queue
