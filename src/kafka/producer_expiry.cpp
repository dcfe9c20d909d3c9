#include "kafka/producer_expiry.h"

#include "kafka/size_limit.h"

#include <algorithm>

namespace belfry::kafka {
namespace {

constexpr int64_t RETENTION_MS = 7LL * 86'400'000;
constexpr int64_t RETRY_MS = 15LL * 60'000;  // clients give up on a batch after two to five minutes by default

/// By tenant: the time before which its entries are evicted.
std::map<std::string, int64_t> plan_producer_eviction(std::span<const TopicPtr> topics, uint64_t entries_max) {
    uint64_t total = 0;
    for (const TopicPtr& topic : topics)
        for (const auto& partition : topic->partitions)
            total += partition->producer_count();
    if (total <= entries_max) return {};
    std::map<std::string, std::vector<int64_t>> times;
    for (const TopicPtr& topic : topics)
        for (const auto& partition : topic->partitions)
            partition->append_producer_times(times[topic->info.tenant]);
    std::vector<uint64_t> counts;
    counts.reserve(times.size());
    for (const auto& [tenant, own] : times)
        counts.push_back(own.size());
    const uint64_t share = std::max<uint64_t>(common_size(std::move(counts), total - entries_max), 1);
    std::map<std::string, int64_t> out;
    for (auto& [tenant, own] : times) {
        if (own.size() <= share) continue;
        const auto oldest_kept = own.end() - static_cast<std::ptrdiff_t>(share);
        std::ranges::nth_element(own, oldest_kept);
        out[tenant] = *oldest_kept;
    }
    return out;
}

}  // namespace

void expire_producers(std::span<const TopicPtr> topics, int64_t now_ms, uint64_t entries_max) {
    const std::map<std::string, int64_t> evicted_before = plan_producer_eviction(topics, entries_max);
    for (const TopicPtr& topic : topics) {
        int64_t oldest_ms = now_ms - RETENTION_MS;
        if (const auto at = evicted_before.find(topic->info.tenant); at != evicted_before.end())
            oldest_ms = std::clamp(at->second, oldest_ms, now_ms - RETRY_MS);
        for (const auto& partition : topic->partitions)
            partition->forget_older(oldest_ms);
    }
}

}  // namespace belfry::kafka
