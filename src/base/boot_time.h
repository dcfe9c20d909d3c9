#pragma once

#include <cstdint>

namespace belfry {

/// The clock of the start times of processes. Unlike the monotonic clock it includes suspensions, and unlike /proc/uptime
/// it is not hidden by systemd's ProcSubset or replaced by lxcfs.
[[nodiscard]] int64_t time_since_boot_ns();

}  // namespace belfry
