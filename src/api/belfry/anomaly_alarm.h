#pragma once

#include "alarm/anomaly/monitor_book.h"
#include "resource/kind.h"

#include <string>

namespace belfry::api {

// A monitor with `alarm` owns an alarm definition that has the same ID and name.

/// The expression of an alarm on this monitor.
[[nodiscard]] std::string anomaly_condition(const alarm::Monitor& monitor);
/// The monitor's own, or that of its query.
[[nodiscard]] std::string anomaly_unit(const alarm::Monitor& monitor);
[[nodiscard]] bool is_owned_by_monitor(const catalog::Document& definition);
/// Drops the receivers that were deleted since the last save, and rejects other unknown ones.
[[nodiscard]] Status check_anomaly_receivers(std::vector<std::string>& receivers, const resource::Draft& draft);
/// Adds the monitor's definition, or its removal, to the transaction that saves the monitor.
[[nodiscard]] Status stage_anomaly_alarm(const alarm::Monitor& monitor, resource::Draft& draft);
/// For any alarm on a monitor's level: states the series' value and expected range instead of the level.
void explain_anomaly(const alarm::MonitorBook& book, model::LabelsView series, model::Alarm& subject);

}  // namespace belfry::api
