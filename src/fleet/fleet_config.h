#pragma once

#include <cstdint>

namespace belfry::fleet {

/// How a server manages its agents.
struct FleetConfig {
    int64_t silent_after_ms = 60'000;
    int64_t retire_after_ms = 604'800'000;  // 0: never
    int64_t query_timeout_ms = 10'000;
    uint64_t agents_max = 5'000;  // per tenant

    /// An agent is silent after it has missed three heartbeats.
    [[nodiscard]] int64_t heartbeat_ms() const { return silent_after_ms / 4; }
};

}  // namespace belfry::fleet
