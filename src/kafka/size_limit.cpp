#include "kafka/size_limit.h"

#include <algorithm>
#include <functional>

namespace belfry::kafka {

std::string_view describe(queue::ProducerLimit limit, const KafkaConfig& config) {
    switch (limit) {
        case queue::ProducerLimit::none: break;
        case queue::ProducerLimit::size:
            return config.retention_bytes == 0
                       ? "topics exceed kafka.bytes_max"
                       : "topics exceed kafka.retention_bytes, and eviction does not free enough";
        case queue::ProducerLimit::disk_share:
            return "the disk is almost full, and the remaining space is reserved for metrics, logs and traces";
        case queue::ProducerLimit::disk_full: return "the disk is full";
    }
    return "";
}

uint64_t common_size(std::vector<uint64_t> sizes, uint64_t excess) {
    std::ranges::sort(sizes, std::greater<>());
    uint64_t sum = 0;
    for (size_t count = 1; count <= sizes.size(); ++count) {
        sum += sizes[count - 1];
        if (sum < excess) continue;
        const uint64_t size = (sum - excess) / count;
        if (count == sizes.size() || size >= sizes[count]) return size;
    }
    return 0;
}

std::vector<uint64_t> plan_eviction(std::span<const TopicSize> topics, uint64_t total_bytes, uint64_t limit_bytes) {
    std::vector<uint64_t> out(topics.size());
    std::vector<uint64_t> unprotected;
    uint64_t sharing = 0;
    for (const TopicSize& topic : topics) {
        if (topic.bytes > 0) ++sharing;
        if (!topic.is_protected) unprotected.push_back(topic.bytes);
    }
    if (total_bytes <= limit_bytes || sharing == 0) return out;
    const uint64_t size =
        std::max(common_size(std::move(unprotected), total_bytes - limit_bytes), limit_bytes / sharing / 2);
    for (size_t i = 0; i < topics.size(); ++i)
        if (!topics[i].is_protected && topics[i].bytes > size) out[i] = topics[i].bytes - size;
    return out;
}

}  // namespace belfry::kafka
