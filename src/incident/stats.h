#pragma once

#include "base/counter.h"

namespace belfry::incident {

inline Counter examinations_total("belfry_alarm_analysis_runs_total",
                                  "Background root-cause analyses. Alarms that fire together share one.");
inline Counter analyzed_alarms_total("belfry_alarm_analysis_results_total",
                                     "Results of those analyses, one per alarm.");
inline Gauge analysis_cpu_seconds("belfry_alarm_analysis_cpu_seconds_total",
                                  "CPU time of the analyses of alarms.",
                                  {},
                                  CounterKind::counter);
inline Gauge analyses_queued("belfry_alarm_analysis_queued", "Alarms whose analysis is due.");
inline Counter reports_dropped_total("belfry_alarm_analysis_dropped_total",
                                     "Reports that were dropped because they could not be stored.");
inline Gauge incidents_open("belfry_incidents_open", "Incidents with a firing alarm.");
inline Counter incidents_archived_total("belfry_incidents_archived_total",
                                        "Resolved incidents that were moved to the log store.");
inline Counter untracked_alarms_total("belfry_incident_untracked_alarms_total",
                                      "Alarms that got no incident and no analysis, because too many fired.");

}  // namespace belfry::incident
