#include "kafka/partition_quota.h"

#include "kafka/stats.h"
#include "model/labels.h"

namespace belfry::kafka {

Status PartitionQuota::check(std::string_view tenant, uint64_t more_partitions) const {
    if (tenant == model::DEFAULT_TENANT) return {};
    uint64_t used = 0;
    for (const TopicPtr& topic : broker_.topics(tenant))
        if (!topic->is_own) used += topic->partitions.size();
    const uint32_t limit = broker_.config().tenant_partitions_max;
    if (used + more_partitions <= limit) return {};
    refused_partitions.add();
    return make_error(Code::exhausted,
                      "tenant {} has {} partitions and cannot add {}: the limit is {} (kafka.tenant_partitions_max)",
                      tenant, used, more_partitions, limit);
}

Result<TopicPtr> PartitionQuota::make_topic(TopicInfo wanted) {
    const std::lock_guard lock(mutex_);
    // Clients that create their topics at every start expect "already exists", also at the limit.
    if (!broker_.find(wanted.tenant, wanted.name)) TRY(check(wanted.tenant, wanted.partitions));
    return broker_.make_topic(std::move(wanted));
}

Result<TopicPtr> PartitionQuota::find_or_make(std::string_view tenant, std::string_view name) {
    if (TopicPtr there = broker_.find(tenant, name)) return there;
    const std::lock_guard lock(mutex_);
    if (!broker_.find(tenant, name)) TRY(check(tenant, broker_.config().partitions));
    return broker_.find_or_make(tenant, name);
}

Status PartitionQuota::grow(const Topic& topic, uint32_t partitions) {
    const std::lock_guard lock(mutex_);
    TRY(check(topic.info.tenant, partitions - topic.info.partitions));
    TopicInfo changed = topic.info;
    changed.partitions = partitions;
    return broker_.change_topic(std::move(changed));
}

}  // namespace belfry::kafka
