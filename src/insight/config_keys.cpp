#include "insight/config_keys.h"

#include "insight/insight_config.h"

namespace belfry::insight {

schema::Keys<InsightConfig> insight_keys() {
    return {
        schema::duration_key("insights.timeout", {schema::SECOND, 10 * schema::MINUTE}, &InsightConfig::timeout_ms,
                             "Time limit of one root-cause analysis. The result lists what it did not examine."),
        schema::switch_key("insights.analyze_alarms", &InsightConfig::analyze_alarms,
                           "Look for the cause of every alarm in the background."),
        schema::count_key("insights.cpu_percent", "percent", {1, 100}, &InsightConfig::cpu_percent,
                          "Average share of one core that the analyses of alarms may use."),
        schema::duration_key("insights.incident_window", {schema::SECOND, 1440 * schema::MINUTE},
                             &InsightConfig::incident_window_ms,
                             "Alarms on related entities that fire within this time form one incident."),
    };
}

}  // namespace belfry::insight
