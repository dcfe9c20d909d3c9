#pragma once

#include "model/alarm.h"
#include "model/dimensions.h"

namespace belfry::model {

/// A Prometheus alert with severity="none", such as Watchdog or InfoInhibitor. It exists for routing and inhibition, and
/// reports no failure.
[[nodiscard]] inline bool is_control_alert(const Alarm& alarm) {
    return (alarm.source == AlarmSource::rule || alarm.source == AlarmSource::outside) &&
           value_of(alarm.labels, "severity") == "none";
}

}  // namespace belfry::model
