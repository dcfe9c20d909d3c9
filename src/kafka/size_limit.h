#pragma once

#include "kafka/kafka_config.h"
#include "queue/queue.h"

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace belfry::kafka {

/// Why producers are rejected, for the server log and the status page.
[[nodiscard]] std::string_view describe(queue::ProducerLimit limit, const KafkaConfig& config);

struct TopicSize {
    uint64_t bytes = 0;
    bool is_protected = false;
};
/// How many bytes to evict from each topic so that `total_bytes`, which includes them, falls to `limit_bytes`. The largest
/// unprotected topics shrink to a common size. That size is at least half of an equal share of the limit, so that a growing
/// protected topic does not empty the others.
[[nodiscard]] std::vector<uint64_t> plan_eviction(std::span<const TopicSize> topics,
                                                  uint64_t total_bytes,
                                                  uint64_t limit_bytes);

/// The largest size to which `sizes` can be capped so that their sum falls by at least `excess`; 0 if there is none.
[[nodiscard]] uint64_t common_size(std::vector<uint64_t> sizes, uint64_t excess);

}  // namespace belfry::kafka
