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

    /// Merges a part of an hour. Hours do not decrease.
    void add(int64_t hour, const Hour& part);
    void forget_before(int64_t hour) { valid_from_hour_ = hour; }
    /// The median of the same hour in earlier periods, if there are any. The extremes include the adjacent hours, which
    /// tolerates late jobs and daylight saving time.
    [[nodiscard]] std::optional<Hour> typical(int64_t hour, int64_t period_hours) const;

  private:
    [[nodiscard]] const Hour* find(int64_t hour) const;

    std::vector<Hour> ring_;  // grows to KEPT_HOURS
    int64_t first_hour_ = 0;  // the hour at which index 0 was first used
    int64_t last_hour_ = 0;
    int64_t valid_from_hour_ = 0;
};

}  // namespace belfry::alarm
