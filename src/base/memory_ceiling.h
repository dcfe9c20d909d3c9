#pragma once

#include <cstdint>

// The budgets of queries, requests and stores add up to more than the process may use, because they rarely peak together. When they
// do, work that a client can retry is shed, based on measured memory. Process-wide, like the heap. Any thread.
namespace belfry {

struct MemoryCeiling {
    uint64_t bytes = UINT64_MAX;
    uint64_t (*measure)() = nullptr;  // the memory that the kernel cannot reclaim
    void (*trim)() = nullptr;         // returns freed memory to the kernel
};
void set_memory_ceiling(const MemoryCeiling& ceiling);

/// Whether the process stays below the ceiling if it allocates `bytes` more. Cheap: it measures rarely while much is free.
[[nodiscard]] bool has_memory_for(uint64_t bytes);

}  // namespace belfry
