#pragma once

#include "kafka/broker.h"

#include <span>

namespace belfry::kafka {

/// Producer state entries of all partitions together. A producer has one in each partition that it has written to.
inline constexpr uint64_t PRODUCER_ENTRIES_MAX = 500'000;

/// Expires the state of idempotent producers that have been idle for a week. Above `entries_max`, it also evicts the least
/// recently used entries of the tenants that have the most, except those whose producer may still retry a batch.
void expire_producers(std::span<const TopicPtr> topics, int64_t now_ms, uint64_t entries_max = PRODUCER_ENTRIES_MAX);

}  // namespace belfry::kafka
