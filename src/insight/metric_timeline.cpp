#include "insight/metric_timeline.h"

#include <algorithm>
#include <cmath>
#include <limits>

namespace belfry::insight {
namespace {

constexpr double NO_STEP_DATA = std::numeric_limits<double>::quiet_NaN();
constexpr double BASELINE_HIGH_QUANTILE = 0.9;
constexpr double INCIDENT_LEVEL_QUANTILE = 0.62;
constexpr double HALF_STRENGTH_DOUBLINGS = 0.75;
constexpr double GROWTH_STEEPNESS = 1.3;

/// Late spans are counted in pulses of a millisecond (trend/late_spans.h), between which the rate is zero.
bool is_pulse_series(const model::SampleColumns& samples) {
    if (samples.size() == 2) return samples.times_ms[1] - samples.times_ms[0] == 1;
    for (size_t i = 2; i < std::min<size_t>(samples.size(), 5); ++i)  // the range can begin or end within a pulse
        if (samples.times_ms[i] - samples.times_ms[i - 2] == 2) return true;
    return false;
}

void resample_window(const model::SampleColumns& samples,
                     bool is_counter,
                     int64_t interval_ms,
                     model::TimeRange window,
                     std::span<double> out) {
    if (window.to_ms <= window.from_ms) return;
    const double steps_per_ms = static_cast<double>(out.size()) / static_cast<double>(window.to_ms - window.from_ms);
    std::array<double, Timeline::BASELINE_STEPS> sums{};
    std::array<double, Timeline::BASELINE_STEPS> weights{};
    const int64_t* times = samples.times_ms.data();
    const double* values = samples.values.data();
    const size_t count = samples.size();
    for (auto i = static_cast<size_t>(std::upper_bound(times, times + count, window.from_ms) - times);
         i < count && times[i] <= window.to_ms; ++i) {
        double value = values[i];
        int64_t covered_ms = i == 0 ? 1 : times[i] - times[i - 1];
        if (is_counter) {
            if (i == 0) continue;
            const bool is_reset = value < values[i - 1];
            value = (is_reset ? value : value - values[i - 1]) * 1000 / static_cast<double>(covered_ms);
        } else {
            covered_ms = std::min(covered_ms, 2 * interval_ms + 1);  // a gauge says nothing about a gap
        }
        if (!std::isfinite(value)) continue;
        const double to = static_cast<double>(times[i] - window.from_ms) * steps_per_ms;
        double from = static_cast<double>(std::max<int64_t>(times[i] - covered_ms - window.from_ms, 0)) * steps_per_ms;
        for (auto step = static_cast<int>(from); from < to && step < std::ssize(out); ++step) {
            const double until = std::min<double>(to, step + 1);
            sums[step] += value * (until - from);
            weights[step] += until - from;
            from = until;
        }
    }
    if (is_counter && is_pulse_series(samples)) weights.fill(1);
    for (size_t step = 0; step < out.size(); ++step)
        if (weights[step] > 0) out[step] = sums[step] / weights[step];
}

}  // namespace

Timeline::Timeline() {
    values.fill(NO_STEP_DATA);
}

void Timeline::add(const Timeline& other) {
    for (size_t i = 0; i < STEPS; ++i)
        if (!std::isnan(other.values[i])) values[i] = (std::isnan(values[i]) ? 0 : values[i]) + other.values[i];
    interval_ms = std::max(interval_ms, other.interval_ms);
}

void Timeline::keep_larger(const Timeline& other) {
    for (size_t i = 0; i < STEPS; ++i)
        if (std::isnan(values[i]) || other.values[i] > values[i]) values[i] = other.values[i];
    interval_ms = std::max(interval_ms, other.interval_ms);
}

void Timeline::count(Timeline other) {
    for (double& value : other.values)
        value = std::isnan(value) ? 0 : 1;
    add(other);
}

void Timeline::scale(double factor) {
    for (double& value : values)
        value *= factor;
}

Timeline Timeline::divided_by(const Timeline& divisor) const {
    Timeline out;
    out.interval_ms = std::max(interval_ms, divisor.interval_ms);
    for (size_t i = 0; i < STEPS; ++i)
        if (divisor.values[i] > 0) out.values[i] = values[i] / divisor.values[i];
    return out;
}

Timeline resample(const model::SampleColumns& samples, bool is_counter, const Windows& windows) {
    Timeline out;
    out.interval_ms = is_pulse_series(samples) ? 0 : sampling_interval_ms(samples.times_ms);
    resample_window(samples, is_counter, out.interval_ms, {windows.baseline_start_ms, windows.baseline_end_ms},
                    std::span(out.values).first(Timeline::BASELINE_STEPS));
    resample_window(samples, is_counter, out.interval_ms, {windows.start_ms, windows.end_ms},
                    std::span(out.values).last(Timeline::INCIDENT_STEPS));
    return out;
}

int64_t sampling_interval_ms(std::span<const int64_t> times_ms) {
    if (times_ms.size() < 2) return 0;
    std::array<int64_t, 5> intervals{};  // evenly spread over the series
    for (size_t i = 0; i < intervals.size(); ++i) {
        const size_t at = i * (times_ms.size() - 1) / intervals.size();
        intervals[i] = times_ms[at + 1] - times_ms[at];
    }
    std::sort(intervals.begin(), intervals.end());
    return intervals[intervals.size() / 2];
}

model::TimeRange sample_range(const Windows& windows) {
    return {std::min(windows.baseline_start_ms, windows.start_ms) - METRIC_INTERVAL_MS_MAX, windows.end_ms + 1};
}

int64_t incident_step_start_ms(size_t step, const Windows& windows) {
    return windows.start_ms +
           (windows.end_ms - windows.start_ms) * static_cast<int64_t>(step) / int64_t{Timeline::INCIDENT_STEPS};
}

double step_quantile(std::span<const double> values, double quantile) {
    std::array<double, Timeline::STEPS> known{};
    double* end = std::copy_if(values.begin(), values.end(), known.data(), [](double one) { return !std::isnan(one); });
    if (end == known.data()) return NO_STEP_DATA;
    double* wanted = known.data() + std::lround(quantile * static_cast<double>(end - known.data() - 1));
    std::nth_element(known.data(), wanted, end);
    return *wanted;
}

double last_step_value(std::span<const double> values) {
    const auto found = std::find_if(values.rbegin(), values.rend(), [](double one) { return !std::isnan(one); });
    return found == values.rend() ? NO_STEP_DATA : *found;
}

double step_sum(std::span<const double> values) {
    double sum = 0;
    for (const double value : values)
        if (!std::isnan(value)) sum += value;
    return sum;
}

WindowTotals integrate(const Timeline& rate, const Windows& windows) {
    const auto total = [](std::span<const double> values, int64_t duration_ms) {
        return step_sum(values) / static_cast<double>(values.size()) * static_cast<double>(duration_ms) / 1000;
    };
    return {total(rate.baseline(), windows.baseline_end_ms - windows.baseline_start_ms),
            total(rate.incident(), windows.end_ms - windows.start_ms)};
}

LevelShift::LevelShift(const Timeline& timeline)
    : usual(step_quantile(timeline.baseline(), 0.5)),
      high(step_quantile(timeline.baseline(), BASELINE_HIGH_QUANTILE)),
      level(step_quantile(timeline.incident(), INCIDENT_LEVEL_QUANTILE)) {}

int64_t shift_onset_ms(const Timeline& timeline, const LevelShift& shift, const Windows& windows) {
    for (size_t step = 0; step < Timeline::INCIDENT_STEPS; ++step)
        if (std::abs(timeline.incident()[step] - shift.level) < std::abs(timeline.incident()[step] - shift.usual))
            return incident_step_start_ms(step, windows);
    return 0;
}

double chance_doublings(const Timeline& timeline, const Windows& windows) {
    const auto per_sample = [&](int64_t duration_ms) {
        return std::min(1.0, static_cast<double>(timeline.interval_ms) / static_cast<double>(duration_ms));
    };
    return per_sample(windows.end_ms - windows.start_ms) +
           2 * per_sample(windows.baseline_end_ms - windows.baseline_start_ms);
}

double growth_strength(double from, double to, double floor, double chance) {
    const double doublings = std::log2((to + floor) / (std::max(from, 0.0) + floor)) - chance;
    if (doublings <= 0 || !std::isfinite(doublings)) return 0;
    return 1 / (1 + std::pow(HALF_STRENGTH_DOUBLINGS / doublings, GROWTH_STEEPNESS));
}

}  // namespace belfry::insight
