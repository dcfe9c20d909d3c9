#pragma once

#include "alarm/desk/ready_made.h"

#include <span>

namespace belfry::alarm {

/// The built-in alarms on kube-state-metrics' metrics. `ready_made()` includes them.
[[nodiscard]] std::span<const ReadyMade> kubernetes_alarms();

}  // namespace belfry::alarm
