#pragma once

#include "insight/report.h"
#include "model/sample.h"

#include <array>
#include <cstdint>
#include <span>

// Series on a common grid, so that they can be combined and compared whatever their sampling intervals.

namespace belfry::insight {

/// Weaker findings are dropped.
inline constexpr double METRIC_STRENGTH_MIN = 0.05;
/// The longest sampling interval that is expected, and how far samples before the baseline are read.
inline constexpr int64_t METRIC_INTERVAL_MS_MAX = 300'000;

/// One value for each step of the baseline and the incident. NaN means no data.
struct Timeline {
    static constexpr size_t BASELINE_STEPS = 32;
    static constexpr size_t INCIDENT_STEPS = 12;
    static constexpr size_t STEPS = BASELINE_STEPS + INCIDENT_STEPS;

    Timeline();
    [[nodiscard]] std::span<const double> baseline() const { return std::span(values).first(BASELINE_STEPS); }
    [[nodiscard]] std::span<const double> incident() const { return std::span(values).last(INCIDENT_STEPS); }

    /// In these two, a step without data takes the other's value.
    void add(const Timeline& other);
    void keep_larger(const Timeline& other);
    /// Adds 1 where the other has data.
    void count(Timeline other);
    void scale(double factor);
    /// Has no data where the divisor is not positive.
    [[nodiscard]] Timeline divided_by(const Timeline& divisor) const;

    std::array<double, STEPS> values;
    int64_t interval_ms = 0;  // between the samples
};

/// Counters become rates per second. A sample describes the time since the previous one, and never an earlier window.
[[nodiscard]] Timeline resample(const model::SampleColumns& samples, bool is_counter, const Windows& windows);
/// The typical time between samples, ignoring gaps. 0 for fewer than two.
[[nodiscard]] int64_t sampling_interval_ms(std::span<const int64_t> times_ms);
/// What `resample` needs.
[[nodiscard]] model::TimeRange sample_range(const Windows& windows);
[[nodiscard]] int64_t incident_step_start_ms(size_t step, const Windows& windows);

/// These ignore steps without data. The first two return NaN if there are only those.
[[nodiscard]] double step_quantile(std::span<const double> values, double quantile);
[[nodiscard]] double last_step_value(std::span<const double> values);
[[nodiscard]] double step_sum(std::span<const double> values);

struct WindowTotals {
    double baseline = 0;
    double incident = 0;
};
[[nodiscard]] WindowTotals integrate(const Timeline& rate, const Windows& windows);

/// Quantiles resist spikes, earlier incidents in the baseline and an inexact start. NaN for a window without data.
struct LevelShift {
    explicit LevelShift(const Timeline& timeline);

    double usual = 0;  // the median of the baseline
    double high = 0;   // the upper end of its normal range
    double level = 0;  // reached during more than a third of the incident
};

/// When the incident first came halfway from the usual value to its level; 0 if never.
[[nodiscard]] int64_t shift_onset_ms(const Timeline& timeline, const LevelShift& shift, const Windows& windows);
/// The growth that a noisy quantity shows by chance when the windows have few samples, in doublings.
[[nodiscard]] double chance_doublings(const Timeline& timeline, const Windows& windows);
/// From 0 to 1: 0.6 for a doubling beyond chance, and 0.85 for eight times.
/// Values far below `floor` do not matter. 0 for NaN.
[[nodiscard]] double growth_strength(double from, double to, double floor, double chance = 0);

}  // namespace belfry::insight
