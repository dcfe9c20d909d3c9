#pragma once

#include "ingest/machine/readings.h"

namespace belfry::ingest::machine {

// Each takes its directory in sysfs, such as /sys/class/hwmon.

[[nodiscard]] Status read_hwmon(const std::string& path, Readings& out);
[[nodiscard]] Status read_thermal_zones(const std::string& path, Readings& out);
[[nodiscard]] Status read_power_supplies(const std::string& path, Readings& out);
/// The wear of eMMC storage, which has no SMART data. `path` is /sys/block.
[[nodiscard]] Status read_emmc(const std::string& path, Readings& out);

}  // namespace belfry::ingest::machine
