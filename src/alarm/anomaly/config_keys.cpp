#include "alarm/anomaly/config_keys.h"

#include "alarm/anomaly/anomaly_config.h"

namespace belfry::alarm {

using namespace schema;

Keys<AnomalyConfig> anomaly_keys() {
    return {
        count_key("anomaly.monitors_max", "monitors", {1, 100'000}, &AnomalyConfig::monitors_max,
                  "Maximum anomaly monitors across all tenants; additional monitors are not evaluated."),
        count_key("anomaly.series_max", "series", {1, 1'000'000}, &AnomalyConfig::series_max,
                  "Maximum series per anomaly monitor; an evaluation that returns more fails."),
        duration_key("anomaly.choose_again", {MINUTE, 365 * DAY}, &AnomalyConfig::choose_again_ms,
                     "How often configured detectors are retrained, and sample intervals are measured."),
        duration_key("anomaly.forget", {MINUTE, 365 * DAY}, &AnomalyConfig::forget_ms,
                     "A monitor drops a series that has had no samples for this long."),
    };
}

}  // namespace belfry::alarm
