#pragma once

#include "base/counter.h"

namespace belfry::alarm {

inline Counter threshold_samples("belfry_threshold_samples_total", "Samples added to alarm windows.");
inline Counter threshold_judged("belfry_threshold_windows_judged_total", "Alarm windows closed and evaluated.");
inline CounterFamily threshold_events("belfry_threshold_events_total",
                                      "Events written by the threshold engine to the transitions topic.",
                                      {"kind"});
inline Counter threshold_unknown_series("belfry_threshold_unknown_series_samples_total",
                                        "Samples skipped because the labels of their series were unknown.");
inline Counter threshold_alarms_refused("belfry_threshold_alarms_refused_total",
                                        "Alarms that were not created because of alarms.max.");
inline Counter threshold_metrics_unlisted(
    "belfry_threshold_metrics_unlisted_total",
    "Metrics evaluated by an alarm but not listed in it (alarms.metrics_listed_max).");
inline Counter threshold_waiting_refused(
    "belfry_threshold_waiting_refused_total",
    "Metrics skipped because too many were waiting for the other metrics of their alarm (alarms.waiting_metrics_max).");
inline Counter threshold_definitions_refused("belfry_threshold_definitions_refused_total",
                                             "Definitions that could not be read; their alarms keep their state.");
inline Counter threshold_submit_retries("belfry_threshold_submit_retries_total",
                                        "Transition batches whose first write to the write-ahead log failed.");
inline Counter threshold_snapshots("belfry_threshold_snapshots_total", "Alarm window checkpoints written to disk.");
inline Counter threshold_snapshot_errors("belfry_threshold_snapshot_errors_total",
                                         "Alarm window checkpoints that could not be written or read.");
inline Gauge threshold_alarms("belfry_threshold_alarms", "Active alarms in the threshold engine.");
inline Gauge threshold_windows("belfry_threshold_windows", "Active sub-alarms in the threshold engine.");
inline Gauge threshold_waiting("belfry_threshold_waiting_metrics",
                               "Metrics waiting for the other metrics of their alarm.");
inline Gauge threshold_pending("belfry_threshold_pending_events",
                               "Events waiting to be written to the write-ahead log.");
inline Timing threshold_submit_seconds("belfry_threshold_submit_seconds", "Time until a batch of events is durable.");

}  // namespace belfry::alarm
