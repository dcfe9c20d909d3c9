#pragma once

#include "base/counter.h"

namespace belfry::notify {

inline CounterFamily deliveries_total("belfry_notify_deliveries_total",
                                      "Notifications by type and result: sent, failed, silenced, "
                                      "inhibited, muted.",
                                      {"type", "status"});
inline CounterFamily attempts_failed("belfry_notify_attempts_failed_total",
                                     "Failed delivery attempts, whether or not they were retried.",
                                     {"type"});
inline Counter transitions_skipped("belfry_notify_transitions_skipped_total",
                                   "Transitions that were not sent because they were older than notify.ttl.");
inline Counter actions_unknown("belfry_notify_actions_unknown_total", "Actions that refer to a nonexistent receiver.");
inline Counter template_failures("belfry_notify_template_failures_total",
                                 "Failed notification templates; the default text was sent.");
inline Counter outbox_refused("belfry_notify_outbox_refused_total",
                              "Deliveries that failed because of notify.outbox_max.");
inline Counter repeats_refused("belfry_notify_repeats_refused_total",
                               "Alarms that are not repeated because of notify.repeats_max.");
inline Counter hushed_refused(
    "belfry_notify_hushed_refused_total",
    "Silenced alarms that will not be sent when their silence expires, because of notify.hushed_max.");
inline Counter groups_refused("belfry_notify_groups_refused_total",
                              "Alarms sent individually because of notify.groups_max.");
inline Counter group_alarms_left_out("belfry_notify_group_alarms_left_out_total",
                                     "Alarms omitted from a group's message (notify.group_alarms_max).");
inline Counter store_failures("belfry_notify_store_failures_total",
                              "Failed attempts to save delivery results; they are retried.");
inline Counter outside_refused("belfry_notify_outside_alerts_refused_total",
                               "External alerts rejected as malformed or because of notify.outside_alarms_max.");
inline Gauge deliveries_in_memory("belfry_notify_deliveries_in_memory", "Queued or in-flight deliveries in memory.");
inline Gauge deliveries_in_store("belfry_notify_deliveries_in_store",
                                 "Deliveries queued on disk, waiting for a retry or for space in memory.");
inline Gauge worker_count("belfry_notify_workers", "Open or opening connections to receivers.");
inline Timing attempt_seconds("belfry_notify_attempt_seconds", "Duration of delivery attempts.");
inline Timing first_attempt_seconds("belfry_notify_first_attempt_seconds",
                                    "Time from a transition to the end of its first delivery attempt.");

}  // namespace belfry::notify
