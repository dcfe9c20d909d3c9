#pragma once

#include <malloc.h>

#include <cstdint>
#include <vector>

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
extern "C" size_t __sanitizer_get_current_allocated_bytes();  // NOLINT
#endif

namespace belfry::tests {

/// What the process has allocated and not freed, by the allocator's own accounting.
inline uint64_t heap_bytes() {
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
    return __sanitizer_get_current_allocated_bytes();
#else
    // glibc counts the chunks in its per-thread cache as allocated. This fills the cache, so that it adds a constant.
    for (size_t bytes = 24; bytes <= 1'032; bytes += 16)
        (void)std::vector<std::vector<char>>(8, std::vector<char>(bytes));
    const auto heap = ::mallinfo2();
    return heap.uordblks + heap.hblkhd;
#endif
}

}  // namespace belfry::tests
