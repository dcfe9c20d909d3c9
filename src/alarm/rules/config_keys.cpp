#include "alarm/rules/config_keys.h"

#include "alarm/rules/query_config.h"
#include "alarm/rules/rules_config.h"

namespace belfry::alarm {

using namespace schema;

Keys<RulesConfig> rules_keys() {
    return {
        list_key("rules.files", "paths and patterns", &RulesConfig::files,
                 "Prometheus rule files, such as \"/etc/belfry/rules/*.yml\"; reloaded on SIGHUP, on POST /-/reload "
                 "and when they change."),
        text_key("rules.tenant", "tenant", Shown::yes, &RulesConfig::tenant,
                 "The tenant that rules query and write to."),
        duration_key("rules.interval", {SECOND, DAY}, &RulesConfig::interval_ms,
                     "Evaluation interval for groups that do not set one."),
        duration_key("rules.query_offset", {0, DAY}, &RulesConfig::query_offset_ms,
                     "Default query_offset for rule groups, to allow for late samples."),
        count_key(
            "rules.workers", "threads", {1, 64}, &RulesConfig::workers,
            "Maximum groups evaluated concurrently; a group that takes longer than its interval skips evaluations."),
        duration_key("rules.grace", {0, DAY}, &RulesConfig::grace_ms,
                     "Minimum time after a restart before a restored pending alert fires; applies to alerts with a "
                     "longer `for`."),
        duration_key("rules.outage", {0, 30 * DAY}, &RulesConfig::outage_ms,
                     "Maximum downtime after which alert state is still restored."),
        duration_key("rules.watch", {0, DAY}, &RulesConfig::watch_ms,
                     "How often rule files are checked for changes; 0s disables the check."),
        duration_key("rules.timeout", {SECOND, HOUR}, &RulesConfig::wall_ms_max,
                     "Timeout for evaluating one expression; the rule fails if it is exceeded."),
        bytes_key("rules.file_bytes_max", {KIB, 16 * MIB}, &RulesConfig::file_bytes_max,
                  "Maximum size of a rule file; larger files are rejected."),
        count_key("rules.rules_max", "rules", {1, 1'000'000}, &RulesConfig::rules_max,
                  "Maximum rules across all files; files that exceed it are rejected."),
        count_key("rules.alerts_max", "alerts", {1, 10'000'000}, &RulesConfig::alerts_max,
                  "Maximum series an alert expression may return; the rule fails if it returns more."),
        list_key("rules.external_labels", "name=value", &RulesConfig::external_labels,
                 "The value of $externalLabels in templates."),
        text_key("rules.external_url", "URL", Shown::yes, &RulesConfig::external_url,
                 "Older name of server.public_url; overrides it in rule templates."),
    };
}

Keys<QueryAlarmConfig> query_alarm_keys() {
    return {
        count_key("alarm.definitions_max", "definitions", {1, 1'000'000}, &QueryAlarmConfig::definitions_max,
                  "Maximum PromQL alarm definitions across all tenants; additional definitions are not evaluated."),
        count_key("alarm.definition_alarms_max", "alarms", {1, 10'000'000}, &QueryAlarmConfig::definition_alarms_max,
                  "Maximum alarms per PromQL definition; an evaluation that returns more fails."),
        duration_key("alarm.forget", {MINUTE, 365 * DAY}, &QueryAlarmConfig::forget_ms,
                     "A query alarm is removed after its series has been absent for this long, and a rule alarm after "
                     "it has been OK for this long."),
        duration_key("alarm.hold_back", {0, DAY}, &QueryAlarmConfig::hold_back_ms,
                     "Grace period after startup during which PromQL definitions write no transitions, because their "
                     "data may be incomplete."),
        count_key("alarm.waiting_events_max", "events", {1'000, 100'000'000}, &QueryAlarmConfig::waiting_events_max,
                  "Maximum alarm events waiting for the write-ahead log; above it, an alarm's transitions are merged "
                  "into one."),
    };
}

}  // namespace belfry::alarm
