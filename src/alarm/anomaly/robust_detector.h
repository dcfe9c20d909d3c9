#pragma once

#include "alarm/anomaly/usual_range.h"
#include "alarm/anomaly/verdict.h"

#include <array>
#include <cstdint>
#include <optional>

namespace belfry::alarm {

enum class Sensitivity : uint8_t { low, medium, high };
/// What a detector lacks the history for. Without a range, it cannot report anomalies.
enum class Learning : uint8_t { range, daily, weekly, complete };

/// The default detector: compares each value, and the moving median, with the usual range plus a margin. A value outside it is
/// `weak`. The level is `strong` from when that persists until the series has recovered, so an alarm needs no pending period.
/// Training is the same as evaluating: replaying the history restores its state, including an ongoing anomaly.
class RobustDetector {
  public:
    struct Options {
        int64_t step_ms = 60'000;
        Sensitivity sensitivity = Sensitivity::medium;
        Tail tail = Tail::two;
    };
    static constexpr int64_t WARMUP_VALUES = 30;

    explicit RobustDetector(const Options& options);

    /// Times ascend, and values are finite.
    [[nodiscard]] Verdict see(int64_t time_ms, double value);
    [[nodiscard]] Learning learning() const;
    /// Of the seasonality that applies now; 0 without one.
    [[nodiscard]] int64_t period_ms() const { return period_ms_; }

  private:
    static constexpr size_t MEDIAN_VALUES_MAX = 15;

    /// Gaps do not count.
    [[nodiscard]] int64_t age_ms() const { return values_ * options_.step_ms; }
    [[nodiscard]] float moving_median(float value);
    void start_segment(int64_t time_ms);
    void update_bands();
    void follow_trend(const Seasons::TrendLimit& trend, double margin_factor);
    [[nodiscard]] Verdict compare(double value, double median) const;
    [[nodiscard]] Level confirm(const Verdict& verdict);

    Options options_;
    size_t median_values_;
    int confirming_values_;
    int64_t recovery_values_;

    int64_t values_ = 0;
    std::array<float, MEDIAN_VALUES_MAX> window_{};  // a ring
    std::array<float, MEDIAN_VALUES_MAX> sorted_{};  // the same values
    size_t oldest_ = 0;
    Seasons::Hour segment_;
    double segment_sum_ = 0;
    int64_t segment_end_ms_ = INT64_MIN;
    UsualRange range_;

    bool has_negatives_ = false;
    double expected_ = 0;
    Bands bands_;
    Bands sustained_bands_;
    int64_t period_ms_ = 0;
    std::optional<Seasons::Peak> overdue_peak_;

    uint32_t outliers_ = 0;                 // one bit for each of the last values
    int64_t firing_values_ = 0;             // normal values until the anomaly ends
    std::optional<int64_t> accept_age_ms_;  // when the ongoing anomaly becomes normal
    int64_t onset_age_ms_ = 0;              // of the ongoing anomaly
};

}  // namespace belfry::alarm
