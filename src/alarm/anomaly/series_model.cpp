#include "alarm/anomaly/series_model.h"

#include "alarm/anomaly/until.h"

#include <cmath>

namespace belfry::alarm {
namespace {

constexpr int64_t FORECAST_POINTS_MAX = 200;  // 19,900 slopes
constexpr double FORECAST_LEVEL_WEIGHT = 0.3;
constexpr double FORECAST_TREND_WEIGHT = 0.1;

}  // namespace

SeriesModel::SeriesModel(const Monitor& monitor, int64_t step_ms, const RobustDetector& initial, int64_t fade_ms)
    : monitor_(monitor), step_ms_(step_ms), fade_ms_(fade_ms) {
    if (monitor.has_default_detector()) robust_ = initial;
    if (monitor.filter.n > 1 || monitor.filter.from_hour != monitor.filter.to_hour) filter_.emplace(monitor.filter);
}

void SeriesModel::see(model::Sample sample, bool is_training) {
    if (monitor_.forecast) keep_for_forecast(sample);
    if (robust_)
        record(sample, robust_->see(sample.time_ms, sample.value));
    else
        see_configured(sample, is_training);
}

void SeriesModel::see_missing(int64_t time_ms, Level level) {
    Verdict verdict = judge(0, last_.verdict.expected, last_.verdict.bands, Tail::two);
    verdict.level = level;
    record({.time_ms = time_ms, .value = NAN}, verdict);
}

// Configured detectors count their seasons in steps, so they must see the missing ones.
void SeriesModel::see_configured(model::Sample sample, bool is_training) {
    const auto missing = static_cast<size_t>(last_.at_ms == 0 ? 0 : (sample.time_ms - last_.at_ms) / step_ms_ - 1);
    last_.at_ms = sample.time_ms;
    if (configured_) {
        for (size_t i = 0; i < missing; ++i)
            (void)configured_->see(std::nullopt);
    } else {
        history_.resize(history_.size() + missing);
        if (is_training) {
            history_.emplace_back(sample.value);
            return;
        }
        fit_configured(sample.time_ms);
    }
    if (const auto verdict = configured_->see(sample.value)) record(sample, *verdict);
}

void SeriesModel::fit_configured(int64_t now_ms) {
    const History history = std::exchange(history_, {});
    choice_ = settle_detector(monitor_.detector, history);
    configured_ = make_detector(choice_.spec, choice_.cycle);
    int64_t time_ms = now_ms - std::ssize(history) * step_ms_;
    for (const std::optional<double>& value : history) {
        if (const auto verdict = configured_->see(value)) record({.time_ms = time_ms, .value = *value}, *verdict);
        time_ms += step_ms_;
    }
}

void SeriesModel::record(model::Sample sample, const Verdict& verdict) {
    const bool was_normal = last_.verdict.level <= Level::normal;
    const bool was_strong = last_.verdict.level == Level::strong;
    last_ = {.at_ms = sample.time_ms, .value = sample.value, .verdict = verdict};
    if (filter_) last_.verdict.level = filter_->pass(verdict.level, sample.time_ms);
    if (last_.verdict.level <= Level::normal) return;
    if (was_normal) onset_ms_ = sample.time_ms;
    if (!was_strong && sample.value < verdict.expected && sample.time_ms - onset_ms_ < fade_ms_)
        last_.verdict.level = Level::weak;
    const bool is_in_range = sample.value >= verdict.bands.lower_weak && sample.value <= verdict.bands.upper_weak;
    if (was_normal || !is_in_range) outlier_ = last_;
}

void SeriesModel::keep_for_forecast(model::Sample sample) {
    const int64_t window_ms = monitor_.forecast->window_ms;
    if (!recent_.empty() && sample.time_ms - recent_.back().time_ms < window_ms / FORECAST_POINTS_MAX) return;
    const auto is_in_window = [&](const model::Sample& old) { return old.time_ms > sample.time_ms - window_ms; };
    recent_.erase(recent_.begin(), std::ranges::find_if(recent_, is_in_window));
    recent_.push_back(sample);
}

Choice SeriesModel::choice() const {
    Choice out = choice_;
    if (robust_) out.cycle = static_cast<size_t>(robust_->period_ms() / step_ms_);
    return out;
}

Learning SeriesModel::learning() const {
    if (last_.verdict.level == Level::warmup) return Learning::range;
    return robust_ ? robust_->learning() : Learning::complete;
}

MonitoredSeries SeriesModel::describe(model::LabelsView labels) const {
    MonitoredSeries out;
    static_cast<EvaluatedValue&>(out) = last_;
    out.labels = model::Labels(labels);
    Choice chosen = choice();
    out.detector = std::move(chosen.spec.type);
    out.cycle = chosen.cycle;
    out.errors = std::move(chosen.errors);
    out.learning = learning();
    out.onset_ms = onset_ms_;
    out.outlier = outlier_;
    if (const auto& forecast = monitor_.forecast) {
        const std::optional<Trend> trend = forecast->smoothed
                                               ? smoothed_trend(recent_, FORECAST_LEVEL_WEIGHT, FORECAST_TREND_WEIGHT)
                                               : robust_trend(recent_);
        if (trend) out.seconds_until = seconds_until(*trend, forecast->limit, forecast->rising);
    }
    return out;
}

}  // namespace belfry::alarm
