#pragma once

#include "kafka/broker.h"

#include <mutex>
#include <string_view>

namespace belfry::kafka {

/// Creates topics and partitions for clients within `kafka.tenant_partitions_max`, so that one tenant cannot use up the
/// broker's partition limit. Requests beyond it fail with `exhausted`. Any thread.
class PartitionQuota {
  public:
    /// The broker outlives it.
    explicit PartitionQuota(Broker& broker) : broker_(broker) {}

    [[nodiscard]] Status check(std::string_view tenant, uint64_t more_partitions) const;
    [[nodiscard]] Result<TopicPtr> make_topic(TopicInfo wanted);
    [[nodiscard]] Result<TopicPtr> find_or_make(std::string_view tenant, std::string_view name);
    /// `partitions` is more than the topic has.
    [[nodiscard]] Status grow(const Topic& topic, uint32_t partitions);

  private:
    Broker& broker_;
    std::mutex mutex_;  // makes a check and the creation after it atomic
};

}  // namespace belfry::kafka
