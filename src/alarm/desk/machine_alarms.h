#pragma once

#include "alarm/desk/ready_made.h"

namespace belfry::alarm {

/// The built-in alarms for RAID, disk health, sensors, systemd units and containers.
[[nodiscard]] std::span<const ReadyMade> machine_alarms();

}  // namespace belfry::alarm
