#pragma once

#include "alarm/anomaly/seasons.h"

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

namespace belfry::alarm {

/// The range that a series usually has at an hour. There are three models: no seasonality, daily and weekly. Each is widened by
/// how far the series has repeatedly exceeded it, and the narrowest applies. It assumes no distribution.
class UsualRange {
  public:
    struct Estimate {
        Extremes limits;
        float center = 0;
        int64_t period_hours = 0;  // 0: no seasonality
    };

    /// Selects the hour of the following calls. Hours do not decrease.
    void move_to(int64_t hour);
    /// Adds a segment of that hour. It counts only after the next one, so that the onset of an anomaly is not learned.
    void learn(const Seasons::Hour& segment, int64_t age_ms);
    /// The ongoing anomaly is normal, until the series returns to its old range.
    void accept_anomaly();
    [[nodiscard]] Estimate estimate() const;
    /// The range cannot require a peak, because it tolerates one that is an hour late. After that, the peak is overdue.
    [[nodiscard]] std::optional<Seasons::Peak> overdue_peak() const { return overdue_peak_; }
    /// The range spans weeks, so it still contains the values that a trend has left behind. This limit follows the trend.
    [[nodiscard]] std::optional<Seasons::TrendLimit> trend_limit() const { return trend_limit_; }
    [[nodiscard]] bool knows_days() const { return is_calibrated(daily); }
    [[nodiscard]] bool knows_weeks() const { return is_calibrated(weekly); }

  private:
    enum Model : uint8_t { flat, daily, weekly, model_count };
    /// How far values exceeded each model's typical extremes. For `flat`, the values themselves.
    using Excess = std::array<Extremes, model_count>;
    /// Up to a day of history. An anomaly never spans two blocks.
    struct Block {
        int64_t age_ms = 0;  // of the series at its start
        Excess all = {};
        Excess normal = {};
        float mean = 0;  // of the normal segments
        float segments = 0;
        bool has_accepted_anomaly = false;
        bool is_provisional = false;  // `normal` may contain an incident, so it expires unless it recurs
    };
    struct Pending {
        Excess excess = {};
        float mean = 0;
        bool is_anomalous = false;
        bool has_spike = false;
    };
    /// An accepted anomaly from which the series has not returned.
    struct LevelShift {
        int64_t hour = 0;
        Block block = {};  // in which it began, as it was before the acceptance
        Excess old_usual = {};
        Model old_model = flat;
        Extremes::Index side = Extremes::sustained_high;
        int64_t last_shifted_hour = 0;
    };

    void commit(bool is_normal);
    void follow_level_shift(const Extremes& segment);
    void revoke_level_shift(const LevelShift& shift);
    void calibrate();
    [[nodiscard]] Model narrowest_model() const;
    [[nodiscard]] float usual_excess(size_t model, size_t index) const;
    [[nodiscard]] bool is_calibrated(Model model) const;
    [[nodiscard]] bool predicts(Model model) const;  // at hour_

    Seasons seasons_;
    int64_t hour_ = 0;
    std::array<std::optional<Seasons::Hour>, model_count> typical_;  // at hour_
    std::optional<Seasons::Peak> overdue_peak_;
    std::optional<Seasons::TrendLimit> trend_limit_;
    std::array<int64_t, model_count> predicted_hours_{};
    std::array<float, model_count> mean_width_{};  // of `typical_` over the last days
    std::optional<Pending> pending_;
    std::vector<Block> blocks_;
    Excess usual_;
    float center_ = 0;
    bool is_trending_ = false;
    std::optional<LevelShift> shift_;
};

}  // namespace belfry::alarm
