#include "alarm/anomaly/robust_detector.h"

#include <bit>
#include <cmath>
#include <utility>

namespace belfry::alarm {
namespace {

constexpr int64_t SEGMENT_MS_MAX = 3'600'000;  // an hour of `Seasons`
constexpr int64_t SEGMENTS_PER_AGE = 12;       // a young series learns in shorter segments
constexpr int64_t STARTUP_VALUES = 5;          // not learned: a new rate() is still ramping up

constexpr int64_t MEDIAN_WINDOW_MS = 3'600'000;
constexpr int64_t MEDIAN_VALUES_MIN = 5;
constexpr int64_t CONFIRMATION_MS = 180'000;
constexpr int64_t CONFIRMING_VALUES_MAX = 3;
constexpr uint32_t CONFIRMATION_WINDOW = 0b11111;  // the last five values
constexpr double SPIKE_SCORE = 2;
constexpr int64_t RECOVERY_MS = 3'600'000;
constexpr int64_t RECOVERY_VALUES_MAX = 5;
constexpr int64_t ACCEPT_MS_MIN = 3 * SEGMENT_MS_MAX;
constexpr int64_t ACCEPT_MS_MAX = 6 * SEGMENT_MS_MAX;
// Once weekends are known, a change by this factor is more likely an outage than a new level.
constexpr double OUTAGE_FACTOR = 5;
constexpr int64_t OUTAGE_ACCEPT_MS = 72 * SEGMENT_MS_MAX;

// Margins are fractions of the distance from the center to the usual limit.
constexpr double VALUE_MARGIN = 0.2;
constexpr double SUSTAINED_MARGIN = 0.25;
constexpr double SUSTAINED_SPREAD_MAX = 3;  // times the limit
constexpr double YOUTH_MARGIN = 6;          // divided by the root of the number of values
constexpr double RELATIVE_MARGIN = 0.01;    // of the limit's root, so 2% of a constant series
// Until it has seen a whole day, a series that varies at all may drift by about 30%.
constexpr double FIRST_DAY_RELATIVE_MARGIN = 0.15;
constexpr double FIRST_DAY_MARGIN_MAX = 5;
constexpr double TREND_RELATIVE_MARGIN = 0.05;  // so 10%, which allows a trend to end
constexpr double TREND_SPREAD_MARGIN = 0.5;
constexpr std::array<double, 3> SENSITIVITY_FACTORS = {2, 1, 0.5};

/// The model works on square roots, which makes the noise of counts and rates independent of their level.
float to_root_scale(double value) {
    constexpr double ROOT_MAX = 1e30;  // sums still fit a float
    return static_cast<float>(std::copysign(std::min(std::sqrt(std::fabs(value)), ROOT_MAX), value));
}

double from_root_scale(double root) {
    return root * std::fabs(root);
}

Bands single_band(double lower, double upper) {
    return {.lower_strong = lower, .lower_weak = lower, .upper_weak = upper, .upper_strong = upper};
}

int64_t steps_covering(int64_t duration_ms, int64_t step_ms) {
    return (duration_ms + step_ms - 1) / step_ms;
}

}  // namespace

RobustDetector::RobustDetector(const Options& options)
    : options_(options),
      median_values_(std::min(static_cast<size_t>(std::max(MEDIAN_WINDOW_MS / options.step_ms, MEDIAN_VALUES_MIN)) | 1U,
                              MEDIAN_VALUES_MAX)),
      confirming_values_(
          static_cast<int>(std::min(steps_covering(CONFIRMATION_MS, options.step_ms), CONFIRMING_VALUES_MAX))),
      recovery_values_(std::min(steps_covering(RECOVERY_MS, options.step_ms) + 1, RECOVERY_VALUES_MAX)) {}

Learning RobustDetector::learning() const {
    if (values_ <= WARMUP_VALUES) return Learning::range;
    if (range_.knows_weeks()) return Learning::complete;
    return range_.knows_days() ? Learning::weekly : Learning::daily;
}

float RobustDetector::moving_median(float value) {
    if (values_ == STARTUP_VALUES + 1) {
        window_.fill(value);
        sorted_.fill(value);
    }
    const float dropped = std::exchange(window_[oldest_], value);
    if (++oldest_ == median_values_) oldest_ = 0;
    auto at = static_cast<size_t>(std::ranges::find(sorted_, dropped) - sorted_.begin());
    for (; at > 0 && sorted_[at - 1] > value; --at)
        sorted_[at] = sorted_[at - 1];
    for (; at + 1 < median_values_ && sorted_[at + 1] < value; ++at)
        sorted_[at] = sorted_[at + 1];
    sorted_[at] = value;
    return sorted_[median_values_ / 2];
}

void RobustDetector::start_segment(int64_t time_ms) {
    if (segment_.values > 0) {
        segment_.mean = static_cast<float>(segment_sum_ / segment_.values);
        range_.learn(segment_, age_ms());
    }
    if (!segment_.is_anomalous) accept_age_ms_.reset();
    const double level = std::fabs(from_root_scale(segment_.mean)), usual = std::fabs(expected_);
    const bool is_outage = range_.knows_weeks() && std::max(level, usual) >= OUTAGE_FACTOR * std::min(level, usual);
    if (accept_age_ms_ && is_outage)
        accept_age_ms_ = std::min(age_ms() + ACCEPT_MS_MAX, onset_age_ms_ + OUTAGE_ACCEPT_MS);
    if (accept_age_ms_ && age_ms() >= *accept_age_ms_) {
        range_.accept_anomaly();
        accept_age_ms_.reset();
        firing_values_ = 0;
        outliers_ = 0;
    }
    segment_ = {};
    segment_sum_ = 0;
    const int64_t hour = time_ms / SEGMENT_MS_MAX;
    segment_end_ms_ = std::min((hour + 1) * SEGMENT_MS_MAX, time_ms + age_ms() / SEGMENTS_PER_AGE);
    range_.move_to(hour);
    overdue_peak_ = range_.overdue_peak();
    update_bands();
}

void RobustDetector::update_bands() {
    const UsualRange::Estimate usual = range_.estimate();
    if (usual.limits.empty()) return;
    const auto& limits = usual.limits.of;
    const double center =
        std::min(std::max(usual.center, -limits[Extremes::sustained_low]), limits[Extremes::sustained_high]);
    const double factor = SENSITIVITY_FACTORS[static_cast<size_t>(options_.sensitivity)];
    const double youth = YOUTH_MARGIN / std::sqrt(static_cast<double>(values_));
    const auto bound = [&](Extremes::Index index) {
        const bool is_upper = index == Extremes::high || index == Extremes::sustained_high;
        const bool is_sustained = index >= Extremes::sustained_high;
        const double size = std::fabs(limits[index]);
        double spread = is_upper ? limits[Extremes::high] - center : limits[Extremes::low] + center;
        // Tall spikes must not hide a lasting change. A median of 0 has no scale but theirs.
        if (is_sustained && size > 0)
            spread = std::min(spread, SUSTAINED_SPREAD_MAX * std::max(size, std::fabs(center)));
        double margin = ((is_sustained ? SUSTAINED_MARGIN : VALUE_MARGIN) + youth) * spread;
        if (age_ms() < Seasons::DAY_HOURS * SEGMENT_MS_MAX)
            margin = std::max(margin, std::min(FIRST_DAY_RELATIVE_MARGIN * size, FIRST_DAY_MARGIN_MAX * spread));
        const double widened = from_root_scale(limits[index] + factor * std::max(margin, RELATIVE_MARGIN * size));
        if (is_upper) return widened;
        return has_negatives_ ? -widened : std::max(0.0, -widened);
    };
    bands_ = single_band(bound(Extremes::low), bound(Extremes::high));
    sustained_bands_ = single_band(bound(Extremes::sustained_low), bound(Extremes::sustained_high));
    expected_ = from_root_scale(center);
    if (const auto trend = range_.trend_limit()) follow_trend(*trend, factor);
    period_ms_ = usual.period_hours * SEGMENT_MS_MAX;
}

void RobustDetector::follow_trend(const Seasons::TrendLimit& trend, double margin_factor) {
    const double margin =
        margin_factor * (TREND_RELATIVE_MARGIN * std::fabs(trend.limit) + TREND_SPREAD_MARGIN * trend.spread);
    const double lower = sustained_bands_.lower_strong, upper = sustained_bands_.upper_strong;
    const double predicted = std::min(std::max(from_root_scale(trend.limit), lower), upper);
    if (trend.is_rising) {
        expected_ = std::max(expected_, predicted);
        sustained_bands_ =
            single_band(std::max(lower, std::min(predicted, from_root_scale(trend.limit - margin))), upper);
    } else {
        expected_ = std::min(expected_, predicted);
        sustained_bands_ =
            single_band(lower, std::min(upper, std::max(predicted, from_root_scale(trend.limit + margin))));
    }
}

// The narrower band of the median applies while the median is outside it.
Verdict RobustDetector::compare(double value, double median) const {
    const bool is_sustained = std::min(value, median) > sustained_bands_.upper_strong ||
                              std::max(value, median) < sustained_bands_.lower_strong;
    const Verdict single = judge(value, expected_, bands_, options_.tail);
    if (single.level != Level::normal) return single;
    if (overdue_peak_ && options_.tail != Tail::right) {
        const Bands reached = single_band(from_root_scale(overdue_peak_->threshold()), INFINITY);
        Verdict out = judge(value, from_root_scale(overdue_peak_->height), reached, options_.tail);
        out.lacks_peak = true;
        return out;
    }
    return is_sustained ? judge(value, expected_, sustained_bands_, options_.tail) : single;
}

Level RobustDetector::confirm(const Verdict& verdict) {
    const bool is_outlier = verdict.level != Level::normal;
    if (verdict.score > SPIKE_SCORE) segment_.has_spike = true;
    outliers_ = ((outliers_ << 1U) | (is_outlier ? 1U : 0U)) & CONFIRMATION_WINDOW;
    if (is_outlier && (firing_values_ > 0 || std::popcount(outliers_) >= confirming_values_))
        firing_values_ = recovery_values_;
    else if (firing_values_ > 0)
        --firing_values_;
    if (firing_values_ == 0) return is_outlier ? Level::weak : Level::normal;
    segment_.is_anomalous = true;
    if (!accept_age_ms_) {
        onset_age_ms_ = age_ms();
        accept_age_ms_ = age_ms() + std::clamp(age_ms(), ACCEPT_MS_MIN, ACCEPT_MS_MAX);
    }
    return Level::strong;
}

Verdict RobustDetector::see(int64_t time_ms, double value) {
    constexpr double OPEN = std::numeric_limits<double>::infinity();
    constexpr Verdict WARMING_UP{.level = Level::warmup, .expected = NAN, .bands = {-OPEN, -OPEN, OPEN, OPEN}};
    if (++values_ <= STARTUP_VALUES) return WARMING_UP;
    if (time_ms >= segment_end_ms_) start_segment(time_ms);
    if (value < 0 && !std::exchange(has_negatives_, true)) update_bands();
    const float root = to_root_scale(value);
    const float median = moving_median(root);
    segment_.extremes.include({{root, -root, median, -median}});
    if (overdue_peak_ && root >= overdue_peak_->threshold()) overdue_peak_.reset();
    segment_sum_ += root;
    ++segment_.values;
    if (values_ <= WARMUP_VALUES) return WARMING_UP;
    Verdict out = compare(value, from_root_scale(median));
    out.level = confirm(out);
    return out;
}

}  // namespace belfry::alarm
