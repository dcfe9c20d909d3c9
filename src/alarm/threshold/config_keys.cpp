#include "alarm/threshold/config_keys.h"

#include "alarm/threshold/threshold_config.h"

namespace belfry::alarm {

using namespace schema;

Keys<ThresholdConfig> threshold_keys() {
    return {
        nested(&ThresholdConfig::limits,
               bytes_key("alarms.expression_bytes_max", {64, MIB}, &ExpressionLimits::bytes_max,
                         "Maximum size of a Monasca alarm expression; longer expressions are rejected.")),
        nested(&ThresholdConfig::limits,
               count_key("alarms.expression_subs_max", "comparisons", {1, 10'000}, &ExpressionLimits::subs_max,
                         "Maximum subexpressions per expression; each adds a window to every alarm. Expressions with "
                         "more are rejected.")),
        nested(
            &ThresholdConfig::limits,
            count_key("alarms.expression_times_max", "periods", {1, 100'000}, &ExpressionLimits::times_max,
                      "Maximum value of `times`; each period uses memory in every alarm. Larger values are rejected.")),
        nested(&ThresholdConfig::limits,
               duration_key("alarms.expression_period_max", {MINUTE, 365 * DAY}, &ExpressionLimits::period_ms_max,
                            "Maximum period in an expression; longer periods are rejected.")),
        duration_key("alarms.delay", {0, DAY}, &ThresholdConfig::delay_ms,
                     "Delay between the end of an alarm window and its evaluation, to allow for late samples."),
        count_key("alarms.metrics_listed_max", "metrics", {1, 1'000'000}, &ThresholdConfig::metrics_listed_max,
                  "Maximum metrics listed per alarm; additional metrics are evaluated and counted, but not listed."),
        count_key("alarms.waiting_metrics_max", "metrics", {1, 100'000'000}, &ThresholdConfig::waiting_metrics_max,
                  "Maximum metrics, across all definitions, waiting for the other metrics of their alarm; additional "
                  "metrics are skipped and counted."),
        count_key("alarms.pending_events_max", "events", {1'000, 10'000'000}, &ThresholdConfig::pending_events_max,
                  "Maximum transitions waiting for the write-ahead log; above it, evaluation pauses."),
        count_key("alarms.batch_events_max", "events", {1, 1'000'000}, &ThresholdConfig::batch_events_max,
                  "Maximum transitions per write to the write-ahead log."),
        duration_key("alarms.windows_interval", {SECOND, HOUR}, &ThresholdConfig::snapshot_ms,
                     "How often alarm windows are checkpointed to disk; newer samples are replayed from the "
                     "write-ahead log at startup."),
    };
}

}  // namespace belfry::alarm
