#pragma once

#include <cstdint>
#include <string>

namespace belfry {

// The limits of this process's control group and of those above it, in version 1 or 2. `root` precedes /proc and /sys.

/// The machine's memory, or the lowest limit. UINT64_MAX if neither is known.
[[nodiscard]] uint64_t control_group_memory_bytes(const std::string& root);

/// The lowest CPU quota in cores, rounded up. UINT64_MAX without one.
[[nodiscard]] uint64_t control_group_cores(const std::string& root);

/// How many threads can run at once, given the CPU affinity and quota at the first call. More would exhaust the quota early in
/// each period, and the kernel would throttle ingestion too.
[[nodiscard]] unsigned usable_cores();

}  // namespace belfry
