#pragma once

#include "base/counter.h"

namespace belfry::alarm {

inline Counter rule_evaluations{"belfry_rule_evaluations_total", "Rule evaluations."};
inline Counter rule_failures{"belfry_rule_evaluation_failures_total",
                             "Rule evaluations that failed or whose results could not be written."};
inline Timing rule_duration{"belfry_rule_evaluation_duration_seconds", "Duration of rule evaluations."};
inline Counter group_iterations{"belfry_rule_group_iterations_total",
                                "Scheduled rule group evaluations, including missed ones."};
inline Counter group_missed{"belfry_rule_group_iterations_missed_total",
                            "Rule group evaluations skipped because the previous one took too long."};
inline Counter samples_refused_of_rules{"belfry_rule_samples_refused_total",
                                        "Rule output samples rejected by storage limits."};
inline Counter template_failures{"belfry_rule_template_failures_total",
                                 "Failed label and annotation template expansions; the alert contains the error text."};
inline CounterFamily transitions_total{"belfry_rule_transitions_total", "Alert state changes.", {"to"}};
inline Counter reloads{"belfry_rule_reloads_total", "Rule file reloads."};
inline Counter reload_failures{"belfry_rule_reload_failures_total",
                               "Failed rule file reloads; the previous rules stayed active."};
inline Gauge groups_now{"belfry_rule_groups", "Active rule groups."};
inline Gauge alerts_pending{"belfry_rule_alerts", "Rule alerts by state.", {{"state", "pending"}}};
inline Gauge alerts_firing{"belfry_rule_alerts", "Rule alerts by state.", {{"state", "firing"}}};

inline Counter events_told{"belfry_alarm_rule_events_total", "Events written for rule and query alarms."};
inline Counter events_refused{"belfry_alarm_rule_events_refused_total",
                              "Failed writes of alarm events to the write-ahead log; they are retried."};
inline Counter events_folded{
    "belfry_alarm_rule_events_folded_total",
    "Transitions merged with the previous one of the same alarm because too many were pending."};
inline Counter events_lost{"belfry_alarm_rule_events_lost_total",
                           "Alarm events skipped because they are too large for the write-ahead log."};
inline Gauge events_waiting{"belfry_alarm_rule_events_waiting", "Alarm events waiting to be written."};

inline Counter query_evaluations{"belfry_alarm_query_evaluations_total", "Evaluations of PromQL alarm definitions."};
inline Counter query_failures{"belfry_alarm_query_failures_total",
                              "Failed evaluations of PromQL alarm definitions; their alarms keep their state."};
inline Counter query_missed{"belfry_alarm_query_missed_total",
                            "Evaluations of PromQL alarm definitions skipped because the previous one took too long."};
inline Timing query_duration{"belfry_alarm_query_duration_seconds", "Duration of alarm definition evaluations."};
inline Gauge queries_now{"belfry_alarm_queries", "Active PromQL alarm definitions."};
inline Gauge query_alarms_now{"belfry_alarm_query_alarms", "Alarms created by PromQL alarm definitions."};

}  // namespace belfry::alarm
