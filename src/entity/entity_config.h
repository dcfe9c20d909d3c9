#pragma once

#include <cstdint>

namespace belfry::entity {

struct EntityConfig {
    uint64_t label_sets_max = 200'000;  // per tenant; a pod needs about four
    int64_t lookback_ms = 7 * 86'400'000LL;
};

}  // namespace belfry::entity
