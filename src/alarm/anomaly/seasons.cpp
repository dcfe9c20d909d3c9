#include "alarm/anomaly/seasons.h"

#include <cmath>

namespace belfry::alarm {
namespace {

constexpr size_t SEASON_PERIODS_MAX = 7;
constexpr size_t PEAK_PERIODS_MIN = 3;
constexpr int64_t PEAK_BACKGROUND_HOURS = 3;  // from the peak; a wider one raises the lower limit of its middle hour
constexpr float PEAK_PROMINENCE_MIN = 0.3F;   // of its height's root, so twice the background
constexpr size_t TREND_DAYS_MIN = 3;
constexpr float TREND_DAILY_MIN = 0.003F;  // of the root, so 4% a week

/// A few values in ascending order.
struct PeriodValues {
    std::array<float, SEASON_PERIODS_MAX> sorted{};
    size_t count = 0;

    void add(float value) {
        size_t at = count++;
        for (; at > 0 && sorted[at - 1] > value; --at)
            sorted[at] = sorted[at - 1];
        sorted[at] = value;
    }
    [[nodiscard]] float lower_median() const { return sorted[(count - 1) / 2]; }
    [[nodiscard]] float upper_median() const { return sorted[count / 2]; }
};

}  // namespace

void Seasons::add(int64_t hour, const Hour& part) {
    if (ring_.empty() || hour - last_hour_ >= KEPT_HOURS) {
        ring_.assign(1, {});
        first_hour_ = last_hour_ = valid_from_hour_ = hour;
    }
    while (last_hour_ < hour) {
        const size_t index = index_of(++last_hour_);
        if (index == ring_.size()) ring_.emplace_back();
        ring_[index] = {};
    }
    Hour& whole = ring_[index_of(hour)];
    whole.extremes.include(part.extremes);
    whole.values = static_cast<uint16_t>(whole.values + part.values);
    whole.mean += (part.mean - whole.mean) * static_cast<float>(part.values) / static_cast<float>(whole.values);
    whole.is_anomalous = whole.is_anomalous || part.is_anomalous || part.has_spike;
}

void Seasons::mark_anomalous(int64_t from_hour, int64_t to_hour) {
    for (int64_t hour = std::max(from_hour, to_hour - KEPT_HOURS); hour < to_hour; ++hour)
        if (find(hour) != nullptr) ring_[index_of(hour)].is_anomalous = true;
}

const Seasons::Hour* Seasons::find(int64_t hour) const {
    if (ring_.empty() || hour < valid_from_hour_ || hour > last_hour_ || last_hour_ - hour >= KEPT_HOURS)
        return nullptr;
    const Hour& found = ring_[index_of(hour)];
    return found.values == 0 ? nullptr : &found;
}

std::optional<Seasons::Hour> Seasons::typical(int64_t hour, int64_t period_hours) const {
    std::array<Hour, SEASON_PERIODS_MAX> periods;
    size_t count = 0;
    Hour out;
    for (size_t period = 0; period < SEASON_PERIODS_MAX; ++period) {
        hour -= period_hours;
        const Hour* same = find(hour);
        if (same == nullptr) continue;
        Hour& around = periods[count++] = *same;
        for (const Hour* adjacent : {find(hour - 1), find(hour + 1)}) {
            if (adjacent == nullptr) continue;
            around.extremes.include(adjacent->extremes);
            around.is_anomalous = around.is_anomalous || adjacent->is_anomalous;
        }
        out.is_anomalous = count == 1 && same->is_anomalous;  // no other period can outvote it
    }
    if (count == 0) return std::nullopt;
    // The median of two periods is the wider one, which would make last week's outage typical.
    const bool skips_anomaly = count == 2 && periods[0].is_anomalous != periods[1].is_anomalous;
    std::array<PeriodValues, Extremes::count> extremes;
    PeriodValues means;
    for (size_t period = 0; period < count; ++period) {
        if (skips_anomaly && periods[period].is_anomalous) continue;
        for (size_t i = 0; i < Extremes::count; ++i)
            extremes[i].add(periods[period].extremes.of[i]);
        means.add(periods[period].mean);
    }
    for (size_t i = 0; i < Extremes::count; ++i)
        out.extremes.of[i] = extremes[i].upper_median();
    out.mean = (means.lower_median() + means.upper_median()) / 2;
    return out;
}

std::optional<Seasons::Peak> Seasons::recurring_peak(int64_t hour, int64_t period_hours) const {
    PeriodValues heights, before, after;
    const auto add_maximum = [this](int64_t of_hour, PeriodValues& values) {
        if (const Hour* found = find(of_hour)) values.add(found->extremes.of[Extremes::high]);
    };
    for (size_t period = 0; period < SEASON_PERIODS_MAX; ++period) {
        hour -= period_hours;
        add_maximum(hour, heights);
        add_maximum(hour - PEAK_BACKGROUND_HOURS, before);
        add_maximum(hour + PEAK_BACKGROUND_HOURS, after);
    }
    if (heights.count < PEAK_PERIODS_MIN || before.count == 0 || after.count == 0) return std::nullopt;
    Peak out{.height = heights.sorted[0], .background = std::max(before.upper_median(), after.upper_median())};
    // One miss in a week does not hide the next, unless it was on the same day of the week.
    if (heights.count == SEASON_PERIODS_MAX)
        out.height = std::min(heights.sorted[1], find(hour)->extremes.of[Extremes::high]);
    if (out.height - out.background <= PEAK_PROMINENCE_MIN * std::fabs(out.height)) return std::nullopt;
    return out;
}

std::optional<Seasons::Peak> Seasons::missing_peak(int64_t hour) const {
    if (find(hour) == nullptr) return std::nullopt;
    Extremes since;
    for (int64_t later = hour - 1; later <= last_hour_; ++later)
        if (const Hour* found = find(later)) since.include(found->extremes);
    for (const int64_t period_hours : {DAY_HOURS, WEEK_HOURS})
        if (const auto peak = recurring_peak(hour, period_hours); peak && since.of[Extremes::high] < peak->threshold())
            return peak;
    return std::nullopt;
}

std::optional<float> Seasons::growth_factor(int64_t hour, int64_t period_hours) const {
    double sum = 0;
    double earlier_sum = 0;
    int64_t hours = 0;
    for (int64_t at = hour - DAY_HOURS; at < hour; ++at) {
        const Hour* same = find(at);
        const Hour* earlier = find(at - period_hours);
        if (same == nullptr || earlier == nullptr || same->is_anomalous || earlier->is_anomalous) continue;
        sum += same->mean;
        earlier_sum += earlier->mean;
        ++hours;
    }
    if (hours < DAY_HOURS / 2 || sum <= 0 || earlier_sum <= 0) return std::nullopt;
    return static_cast<float>(sum / earlier_sum);
}

std::optional<Seasons::TrendLimit> Seasons::trend_limit(int64_t hour) const {
    for (const int64_t period_days : {7, 1}) {
        const int64_t period_hours = period_days * DAY_HOURS;
        const float change_min = TREND_DAILY_MIN * static_cast<float>(period_days);
        PeriodValues factors;
        bool is_rising = true;
        bool is_falling = true;
        for (int64_t day = 0; day < int64_t{SEASON_PERIODS_MAX}; ++day) {
            const std::optional<float> factor = growth_factor(hour - day * DAY_HOURS, period_hours);
            if (!factor) continue;
            factors.add(*factor);
            is_rising = is_rising && *factor > 1 + change_min;
            is_falling = is_falling && *factor < 1 - change_min;
            if (!is_rising && !is_falling && factors.count >= TREND_DAYS_MIN) return std::nullopt;
        }
        if (factors.count < TREND_DAYS_MIN) continue;
        Extremes before;
        for (int64_t at = hour - period_hours - 1; at <= hour - period_hours + 1; ++at) {
            const Hour* found = find(at);
            if (found == nullptr || found->is_anomalous) return std::nullopt;
            before.include(found->extremes);
        }
        // It assumes the slowest of these changes.
        return TrendLimit{.is_rising = is_rising,
                          .limit = is_rising ? -before.of[Extremes::sustained_low] * factors.sorted[0]
                                             : before.of[Extremes::sustained_high] * factors.sorted[factors.count - 1],
                          .spread = before.of[Extremes::high] + before.of[Extremes::low]};
    }
    return std::nullopt;
}

}  // namespace belfry::alarm
