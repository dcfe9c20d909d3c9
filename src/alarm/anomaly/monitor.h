#pragma once

#include "alarm/anomaly/detector.h"
#include "alarm/anomaly/robust_detector.h"
#include "alarm/rules/split.h"
#include "base/json.h"
#include "base/result.h"
#include "catalog/document.h"
#include "model/alarm.h"
#include "resource/field.h"

#include <cstdint>
#include <optional>
#include <string>

namespace belfry::alarm {

inline constexpr int64_t TRAINING_STEPS_MAX = 50'000;  // of a training or a back-test
inline constexpr int64_t MONITOR_STEP_MS_DEFAULT = 60'000;
inline constexpr std::string_view ANOMALY_LEVEL_METRIC = "belfry_anomaly_level";
inline constexpr std::string_view ANOMALY_MONITOR_LABEL = "monitor";

/// Judges every series of a query with a detector, and writes bands and scores as metrics. A document of kind
/// ANOMALY_MONITOR.
struct Monitor {
    std::string id;
    std::string tenant = "default";
    std::string name;  // the value of the label `monitor`
    std::string description;
    std::string query;
    catalog::AlarmLanguage language = catalog::AlarmLanguage::promql;
    Condition parsed;  // the query; set by `read_monitor`
    std::string unit;  // empty: inferred from the query
    bool enabled = true;
    std::optional<int64_t> step_ms;      // none: from the data
    std::optional<int64_t> training_ms;  // none: what the default detector needs
    Sensitivity sensitivity = Sensitivity::medium;
    std::optional<model::Severity> alarm_severity;  // none: it owns no alarm definition
    std::vector<std::string> receivers;
    DetectorSpec detector;
    FilterSpec filter;
    /// When will the value reach a limit?
    struct Forecast {
        double limit = 0;
        bool rising = true;              // else it is reached from above
        int64_t window_ms = 21'600'000;  // that the trend is made of
        bool smoothed = false;           // Holt, else the robust straight line
    };
    std::optional<Forecast> forecast;
    model::Dimensions labels;  // of what it writes, beside those of the series
    int64_t created_ms = 0;    // kept by the document
    int64_t updated_ms = 0;

    /// `auto` with parameters or another interval selects among the forecasting detectors instead.
    [[nodiscard]] bool has_default_detector() const;
    [[nodiscard]] int64_t training_steps(int64_t used_step_ms) const;
};

[[nodiscard]] const std::vector<resource::Field>& monitor_fields();
/// The members that people write. `invalid` names what is wrong; checks all but the name.
[[nodiscard]] Result<Monitor> read_monitor(const JsonView& json);
[[nodiscard]] Result<Monitor> read_monitor(const catalog::Document& document);
void write_monitor(JsonWriter& json, const Monitor& monitor);  // into an open object
[[nodiscard]] catalog::Document to_document(const Monitor& monitor);

}  // namespace belfry::alarm
