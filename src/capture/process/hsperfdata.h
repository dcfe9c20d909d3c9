#pragma once

#include "capture/process/host_files.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::capture {

struct JvmStatistics {
    int64_t young_gc_ns = 0;
    int64_t full_gc_ns = 0;
    int64_t used_heap_bytes = 0;
    int64_t total_heap_bytes = 0;
    int64_t max_heap_bytes = 0;
};

/// Reads the performance counters that a HotSpot JVM shares with `jstat`. Nothing if the bytes are not such a file of version 2
/// in little-endian order, or if the JVM is still starting.
[[nodiscard]] std::optional<JvmStatistics> parse_hsperfdata(std::string_view bytes);

/// The content of /tmp/hsperfdata_USER/PID in the mount and PID namespaces of a process. Empty if there is no such file.
[[nodiscard]] std::string read_hsperfdata(const HostPaths& paths, uint32_t pid);

}  // namespace belfry::capture
