#pragma once

#include "alarm/anomaly/monitor.h"
#include "alarm/anomaly/profile.h"
#include "alarm/anomaly/robust_detector.h"
#include "model/labels.h"
#include "model/sample.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace belfry::alarm {

struct EvaluatedValue {
    int64_t at_ms = 0;
    double value = 0;  // NaN if the series is missing
    Verdict verdict = {};
};

/// A series of a monitor at its last evaluation.
struct MonitoredSeries : EvaluatedValue {
    model::Labels labels;
    std::string detector;
    size_t cycle = 0;
    std::vector<std::pair<std::string, double>> errors;  // of the candidate detectors, best first
    Learning learning = Learning::complete;
    std::optional<double> seconds_until;
    /// Unless the level is normal: when the anomaly began, and its last value outside the range.
    int64_t onset_ms = 0;
    EvaluatedValue outlier;
};

/// The detector, filter and forecast of one series.
class SeriesModel {
  public:
    /// `monitor` outlives this. `initial` is the state of the default detector, if the monitor uses that. A drop
    /// stays weak for `fade_ms`, in which it looks like the end of the series.
    SeriesModel(const Monitor& monitor, int64_t step_ms, const RobustDetector& initial, int64_t fade_ms);

    /// Times ascend by whole steps. A configured detector is fitted to all training values at the first other value.
    void see(model::Sample sample, bool is_training);
    /// Reports a step without a value, from which the detector learns nothing.
    void see_missing(int64_t time_ms, Level level);
    [[nodiscard]] const EvaluatedValue& last() const { return last_; }
    [[nodiscard]] Choice choice() const;
    [[nodiscard]] Learning learning() const;
    [[nodiscard]] MonitoredSeries describe(model::LabelsView labels) const;

  private:
    void see_configured(model::Sample sample, bool is_training);
    void fit_configured(int64_t now_ms);
    void record(model::Sample sample, const Verdict& verdict);
    void keep_for_forecast(model::Sample sample);

    const Monitor& monitor_;
    const int64_t step_ms_;
    const int64_t fade_ms_;
    std::optional<RobustDetector> robust_;
    History history_;  // until `configured_` exists
    Choice choice_;
    std::unique_ptr<Detector> configured_;
    std::optional<LevelFilter> filter_;
    std::vector<model::Sample> recent_;  // for the forecast
    EvaluatedValue last_;
    EvaluatedValue outlier_;
    int64_t onset_ms_ = 0;
};

}  // namespace belfry::alarm
