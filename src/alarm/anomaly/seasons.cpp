#include "alarm/anomaly/seasons.h"

namespace belfry::alarm {
namespace {

constexpr size_t SEASON_PERIODS_MAX = 7;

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
        const auto index = static_cast<size_t>((++last_hour_ - first_hour_) % KEPT_HOURS);
        if (index == ring_.size()) ring_.emplace_back();
        ring_[index] = {};
    }
    Hour& whole = ring_[static_cast<size_t>((hour - first_hour_) % KEPT_HOURS)];
    whole.extremes.include(part.extremes);
    whole.values = static_cast<uint16_t>(whole.values + part.values);
    whole.mean += (part.mean - whole.mean) * static_cast<float>(part.values) / static_cast<float>(whole.values);
    whole.is_anomalous = whole.is_anomalous || part.is_anomalous || part.has_spike;
}

const Seasons::Hour* Seasons::find(int64_t hour) const {
    if (ring_.empty() || hour < valid_from_hour_ || hour > last_hour_ || last_hour_ - hour >= KEPT_HOURS)
        return nullptr;
    const Hour& found = ring_[static_cast<size_t>((hour - first_hour_) % KEPT_HOURS)];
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

}  // namespace belfry::alarm
