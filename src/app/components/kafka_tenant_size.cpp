#include "app/components/kafka_tenant_size.h"

#include "base/log.h"
#include "queue/tenant_share.h"

#include <map>

namespace belfry::app {

void KafkaTenantSize::tick() {
    const kafka::KafkaConfig& config = broker_.config();
    if (config.retention_bytes > 0) return;  // eviction shrinks the largest topics instead
    queue::SharedUse use{.total = queue_.log_use().used_bytes, .limit = config.bytes_max};
    std::set<std::string> tenants;
    if (use.is_in_reserve()) {
        const Result<std::vector<uint64_t>> live = queue_.live_bytes();
        if (!live.ok()) return;  // the last decision stands until the next tick
        const std::vector<kafka::TopicPtr> topics = broker_.all_topics();
        std::map<std::string, uint64_t> bytes;
        use.total = 0;  // garbage counts against nobody
        for (const kafka::TopicPtr& topic : topics)
            for (const auto& partition : topic->partitions) {
                const uint64_t size = partition->slot_id() < live->size() ? (*live)[partition->slot_id()] : 0;
                bytes[topic->info.tenant] += size;
                use.total += size;
            }
        for (const auto& [tenant, own] : bytes) {
            use.own = own;
            if (!use.rejects(tenant)) continue;
            tenants.insert(tenant);
            if (!rejected_.contains(tenant))
                log_error("kafka", "rejecting the producers of a tenant that exceeds its share of kafka.bytes_max",
                          {{"tenant", tenant}, {"bytes", use.own}});
        }
    }
    rejected_ = tenants;
    broker_.reject_tenants(std::move(tenants));
}

}  // namespace belfry::app
