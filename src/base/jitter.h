#pragma once

#include <cstdint>
#include <random>

namespace belfry {

/// From `min` to `max`, both included. Any thread.
[[nodiscard]] inline int64_t random_between(int64_t min, int64_t max) {
    std::random_device source;
    return std::uniform_int_distribution<int64_t>(min, max)(source);
}

/// From half of `pause_ms` to all of it, so that clients do not retry in step.
[[nodiscard]] inline int64_t with_jitter(int64_t pause_ms) {
    return random_between(pause_ms - pause_ms / 2, pause_ms);
}

}  // namespace belfry
