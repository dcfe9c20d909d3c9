#pragma once

namespace belfry {

/// Starts loading a cache line. Without the `asm`, g++ takes a function that only prefetches as free of effects, and removes
/// its calls.
[[gnu::always_inline]] inline void prefetch_line(const void* address) {
    __builtin_prefetch(address);
    asm volatile("");
}

}  // namespace belfry
