#pragma once

#include "base/counter.h"

namespace belfry::catalog {

inline Counter alarm_events_applied("belfry_alarm_store_events_total", "Alarm events applied.");
inline Counter alarm_events_unknown("belfry_alarm_store_events_unknown_total",
                                    "Events skipped because their alarm was deleted or never created.");
inline Counter alarms_refused("belfry_alarm_store_alarms_refused_total",
                              "Alarms not created because alarms.max was reached.");
inline Counter alarm_rows_damaged("belfry_alarm_store_rows_damaged_total",
                                  "Rows of the alarm store that could not be read and were skipped.");
inline Counter alarm_history_trimmed("belfry_alarm_store_history_trimmed_total",
                                     "Alarm history entries deleted by the age or count limit.");
inline Timing alarm_apply_time("belfry_alarm_store_apply_seconds", "Duration of alarm store transactions.");

/// How many alarms are in that state and of that severity, of all tenants.
[[nodiscard]] Gauge& alarm_gauge(size_t state, size_t severity);

}  // namespace belfry::catalog
