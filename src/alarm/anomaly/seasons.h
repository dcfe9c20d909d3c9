#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <optional>
#include <vector>

namespace belfry::alarm {

/// The extremes of a series over some time. Minima are negated, so that larger always means more extreme.
struct Extremes {
    /// Of single values, and of their moving median.
    enum Index : uint8_t { high, low, sustained_high, sustained_low, count };
    static constexpr float UNSET = -std::numeric_limits<float>::infinity();

    std::array<float, count> of = {UNSET, UNSET, UNSET, UNSET};

    [[nodiscard]] bool empty() const { return of[high] == UNSET; }
    void include(const Extremes& other) {
        for (size_t i = 0; i < count; ++i)
            of[i] = std::max(of[i], other.of[i]);
    }
};

/// Hourly summaries of the last three weeks of a series: 12 KiB when full. Hours count from the Unix epoch.
class Seasons {
  public:
    static constexpr int64_t DAY_HOURS = 24;
    static constexpr int64_t WEEK_HOURS = 7 * DAY_HOURS;
    static constexpr int64_t KEPT_HOURS = 3 * WEEK_HOURS + 2;

    struct Hour {
        Extremes extremes;
        float mean = 0;
        uint16_t values = 0;
        bool is_anomalous = false;
        bool has_spike = false;  // far outside the range, but too short for an anomaly
    };

    /// A maximum that recurs at the same hour.
    struct Peak {
        float height = 0;      // that it reliably reaches
        float background = 0;  // the typical maximum of the hours around it

        /// A lower maximum is no occurrence of the peak.
        [[nodiscard]] float threshold() const { return background + (height - background) / 4; }
    };

    /// The moving median that a steady trend predicts, on the side that it moves away from.
    struct TrendLimit {
        bool is_rising = false;
        float limit = 0;
        float spread = 0;  // of the values at that hour
    };

    /// Merges a part of an hour. Hours do not decrease.
    void add(int64_t hour, const Hour& part);
    void forget_before(int64_t hour) { valid_from_hour_ = hour; }
    void mark_anomalous(int64_t from_hour, int64_t to_hour);
    /// The median of the same hour in earlier periods, if there are any. The extremes include the adjacent hours, which
    /// tolerates late jobs and daylight saving time.
    [[nodiscard]] std::optional<Hour> typical(int64_t hour, int64_t period_hours) const;
    /// The daily or weekly peak of an hour, if the values since the hour before it have not come near it.
    [[nodiscard]] std::optional<Peak> missing_peak(int64_t hour) const;
    /// Nothing unless each recent day was above, or each below, the same day a week earlier; in a young series, the day before.
    [[nodiscard]] std::optional<TrendLimit> trend_limit(int64_t hour) const;

  private:
    /// Of the day before `hour` over the same day a period earlier, without anomalies. Only for positive values.
    [[nodiscard]] std::optional<float> growth_factor(int64_t hour, int64_t period_hours) const;
    [[nodiscard]] std::optional<Peak> recurring_peak(int64_t hour, int64_t period_hours) const;
    [[nodiscard]] size_t index_of(int64_t hour) const { return static_cast<size_t>((hour - first_hour_) % KEPT_HOURS); }
    [[nodiscard]] const Hour* find(int64_t hour) const;

    std::vector<Hour> ring_;  // grows to KEPT_HOURS
    int64_t first_hour_ = 0;  // the hour at which index 0 was first used
    int64_t last_hour_ = 0;
    int64_t valid_from_hour_ = 0;
};

}  // namespace belfry::alarm
