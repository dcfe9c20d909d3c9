#include "alarm/anomaly/usual_range.h"

#include <span>
#include <utility>

namespace belfry::alarm {
namespace {

constexpr int64_t BLOCK_MS_MIN = 3'600'000;
constexpr int64_t BLOCK_MS_MAX = 86'400'000;
constexpr int64_t BLOCKS_PER_AGE = 8;  // a young series has shorter blocks
constexpr int64_t CALIBRATION_DAYS = 14;
constexpr size_t RECURRENCES = 3;  // an anomaly that occurred in this many blocks is normal
constexpr int64_t CALIBRATION_HOURS_MIN = 48;
constexpr int64_t LEVEL_SHIFT_HOURS = 4 * Seasons::DAY_HOURS;  // longer than a holiday weekend
constexpr size_t TREND_BLOCKS = 8;
constexpr std::array<int64_t, 3> MODEL_PERIOD_HOURS = {0, Seasons::DAY_HOURS, Seasons::WEEK_HOURS};

float width_of_limits(const Extremes& limits) {
    float out = 0;
    for (const float limit : limits.of)
        out += limit;
    return out;
}

}  // namespace

void UsualRange::move_to(int64_t hour) {
    if (std::exchange(hour_, hour) == hour) return;
    for (const Model model : {daily, weekly}) {
        typical_[model] = seasons_.typical(hour, MODEL_PERIOD_HOURS[model]);
        if (!typical_[model]) continue;
        const auto hours = static_cast<float>(std::min(++predicted_hours_[model], CALIBRATION_HOURS_MIN));
        mean_width_[model] += (width_of_limits(typical_[model]->extremes) - mean_width_[model]) / hours;
    }
}

void UsualRange::learn(const Seasons::Hour& segment, int64_t age_ms) {
    seasons_.add(hour_, segment);
    if (pending_) commit(!pending_->is_anomalous && !pending_->has_spike && !segment.is_anomalous);
    if (shift_) follow_level_shift(segment.extremes);
    if (pending_ && !segment.is_anomalous) calibrate();
    Pending next{.mean = segment.mean, .is_anomalous = segment.is_anomalous, .has_spike = segment.has_spike};
    next.excess[flat] = segment.extremes;
    for (const Model model : {daily, weekly}) {
        if (!typical_[model] || typical_[model]->is_anomalous) continue;
        for (size_t i = 0; i < Extremes::count; ++i)
            next.excess[model].of[i] = std::max(0.0F, segment.extremes.of[i] - typical_[model]->extremes.of[i]);
    }
    const bool continues_anomaly = pending_ && pending_->is_anomalous && segment.is_anomalous;
    const int64_t block_ms = std::clamp(age_ms / BLOCKS_PER_AGE, BLOCK_MS_MIN, BLOCK_MS_MAX);
    if (blocks_.empty() || (!continues_anomaly && age_ms - blocks_.back().age_ms >= block_ms)) {
        const bool is_provisional = blocks_.empty() || blocks_.back().has_accepted_anomaly;
        std::erase_if(blocks_, [&](const Block& old) { return age_ms - old.age_ms > CALIBRATION_DAYS * BLOCK_MS_MAX; });
        blocks_.push_back({.age_ms = age_ms, .is_provisional = is_provisional});
    }
    pending_ = next;
}

void UsualRange::commit(bool is_normal) {
    Block& block = blocks_.back();
    for (size_t model = 0; model < model_count; ++model) {
        block.all[model].include(pending_->excess[model]);
        if (is_normal) block.normal[model].include(pending_->excess[model]);
    }
    if (is_normal) block.mean += (pending_->mean - block.mean) / ++block.segments;
}

void UsualRange::accept_anomaly() {
    if (!pending_) return;
    commit(true);
    pending_->is_anomalous = false;
    Block& block = blocks_.back();
    block.normal = block.all;
    block.has_accepted_anomaly = block.is_provisional = true;
    shift_ = LevelShift{hour_, block.age_ms, center_, pending_->mean > center_};
    calibrate();
}

// The old level stays normal at first, so that the recovery from a long outage raises no alarm.
void UsualRange::follow_level_shift(const Extremes& segment) {
    const bool has_returned = shift_->is_upward ? -segment.of[Extremes::low] <= shift_->old_center
                                                : segment.of[Extremes::high] >= shift_->old_center;
    if (has_returned) shift_.reset();
    if (!shift_ || hour_ - shift_->hour < LEVEL_SHIFT_HOURS || blocks_.back().age_ms == shift_->block_age_ms) return;
    seasons_.forget_before(shift_->hour);
    std::erase_if(blocks_, [&](const Block& block) { return block.age_ms <= shift_->block_age_ms; });
    for (const Model model : {daily, weekly}) {
        predicted_hours_[model] = 0;
        typical_[model].reset();
        for (Block& block : blocks_)
            block.all[model] = block.normal[model] = {};
    }
    shift_.reset();
}

float UsualRange::usual_excess(size_t model, size_t index) const {
    std::array<float, RECURRENCES> largest{};
    largest.fill(Extremes::UNSET);
    float normal = Extremes::UNSET;
    for (size_t i = 0; i < blocks_.size(); ++i) {
        const Block& block = blocks_[i];
        if (!block.is_provisional || blocks_.size() - i <= RECURRENCES)
            normal = std::max(normal, block.normal[model].of[index]);
        float excess = block.all[model].of[index];
        for (float& ranked : largest)
            excess = std::min(excess, std::exchange(ranked, std::max(ranked, excess)));
    }
    return std::max(normal, largest.back());
}

void UsualRange::calibrate() {
    for (size_t model = 0; model < model_count; ++model)
        for (size_t i = 0; i < Extremes::count; ++i)
            if (const float excess = usual_excess(model, i); excess != Extremes::UNSET) usual_[model].of[i] = excess;
    std::vector<float> means;
    means.reserve(blocks_.size());
    for (const Block& block : blocks_)
        if (block.segments > 0) means.push_back(block.mean);
    if (means.empty()) return;
    const auto last = std::span(means).last(std::min(means.size(), TREND_BLOCKS));
    is_trending_ = std::ranges::is_sorted(last) || std::ranges::is_sorted(last, std::greater());
    const auto middle = means.begin() + std::ssize(means) / 2;
    std::nth_element(means.begin(), middle, means.end());
    center_ = *middle;
}

bool UsualRange::is_calibrated(Model model) const {
    return predicted_hours_[model] > CALIBRATION_HOURS_MIN && !usual_[model].empty();
}

UsualRange::Estimate UsualRange::estimate() const {
    Estimate out{.limits = usual_[flat], .center = center_};
    // The daily median lags a trend by more each day, until it spans a week.
    if (is_trending_ && predicted_hours_[weekly] == 0) return out;
    float narrowest = width_of_limits(out.limits);
    for (const Model model : {daily, weekly}) {
        const std::optional<Seasons::Hour>& typical = typical_[model];
        if (!typical || typical->is_anomalous || !is_calibrated(model)) continue;
        const float width = mean_width_[model] + width_of_limits(usual_[model]);
        if (width >= narrowest) continue;
        narrowest = width;
        out = {.limits = typical->extremes, .center = typical->mean, .period_hours = MODEL_PERIOD_HOURS[model]};
        for (size_t i = 0; i < Extremes::count; ++i)
            out.limits.of[i] += usual_[model].of[i];
    }
    // A weekly job or a weekend is too rare to widen the other models.
    if (typical_[weekly]) out.limits.include(typical_[weekly]->extremes);
    return out;
}

}  // namespace belfry::alarm
