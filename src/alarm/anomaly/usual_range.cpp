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
constexpr int64_t RETURN_HOURS = 2;                            // in the old range, which end a level shift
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
    trend_limit_ = seasons_.trend_limit(hour);
    overdue_peak_ = seasons_.missing_peak(hour - 2);
    if (overdue_peak_) seasons_.mark_anomalous(hour - 3, hour);  // so that the peak's return is normal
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
    Block& block = blocks_.back();
    const Model model = narrowest_model();
    const float center = model == flat ? center_ : typical_[model]->mean;
    shift_ = LevelShift{.hour = hour_,
                        .block = block,
                        .old_usual = usual_,
                        .old_model = model,
                        .side = pending_->mean > center ? Extremes::sustained_high : Extremes::sustained_low,
                        .last_shifted_hour = hour_};
    commit(true);
    pending_->is_anomalous = false;
    block.normal = block.all;
    block.has_accepted_anomaly = block.is_provisional = true;
    calibrate();
}

// The old level stays normal at first, so that the recovery from a long outage raises no alarm.
void UsualRange::follow_level_shift(const Extremes& segment) {
    // The daily median adopts the new level within days, so it is taken as of the acceptance.
    const int64_t days = (hour_ - shift_->hour + Seasons::DAY_HOURS - 1) / Seasons::DAY_HOURS;
    const std::optional<Seasons::Hour> typical =
        shift_->old_model == daily ? seasons_.typical(hour_ - days * Seasons::DAY_HOURS, Seasons::DAY_HOURS)
                                   : typical_[shift_->old_model];
    const float old_limit =
        shift_->old_usual[shift_->old_model].of[shift_->side] + (typical ? typical->extremes.of[shift_->side] : 0);
    if (segment.of[shift_->side] > old_limit) shift_->last_shifted_hour = hour_;
    if (hour_ - shift_->last_shifted_hour >= RETURN_HOURS) {
        if (knows_weeks()) revoke_level_shift(*shift_);  // before that, it may have been the first weekend
        shift_.reset();
        return;
    }
    if (hour_ - shift_->hour < LEVEL_SHIFT_HOURS || blocks_.back().age_ms == shift_->block.age_ms) return;
    seasons_.forget_before(shift_->hour);
    std::erase_if(blocks_, [&](const Block& block) { return block.age_ms <= shift_->block.age_ms; });
    for (const Model model : {daily, weekly}) {
        predicted_hours_[model] = 0;
        typical_[model].reset();
        for (Block& block : blocks_)
            block.all[model] = block.normal[model] = {};
    }
    shift_.reset();
}

// The change was one anomaly after all, however many blocks it spanned.
void UsualRange::revoke_level_shift(const LevelShift& shift) {
    Block whole = shift.block;
    for (; !blocks_.empty() && blocks_.back().age_ms >= whole.age_ms; blocks_.pop_back())
        for (size_t model = 0; model < model_count; ++model)
            whole.all[model].include(blocks_.back().all[model]);
    blocks_.push_back(whole);
    seasons_.mark_anomalous(shift.hour, shift.last_shifted_hour + 1);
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

bool UsualRange::predicts(Model model) const {
    return typical_[model] && !typical_[model]->is_anomalous && is_calibrated(model);
}

UsualRange::Model UsualRange::narrowest_model() const {
    Model out = flat;
    // The daily median lags a trend by more each day, until it spans a week.
    if (is_trending_ && predicted_hours_[weekly] == 0) return out;
    float narrowest = width_of_limits(usual_[flat]);
    for (const Model model : {daily, weekly}) {
        if (!predicts(model)) continue;
        const float width = mean_width_[model] + width_of_limits(usual_[model]);
        if (width >= narrowest) continue;
        narrowest = width;
        out = model;
    }
    return out;
}

UsualRange::Estimate UsualRange::estimate() const {
    const Model model = narrowest_model();
    Estimate out{.limits = usual_[model], .center = center_, .period_hours = MODEL_PERIOD_HOURS[model]};
    if (model != flat) {
        out.center = typical_[model]->mean;
        for (size_t i = 0; i < Extremes::count; ++i)
            out.limits.of[i] += typical_[model]->extremes.of[i];
    }
    // A weekly job or a weekend is too rare to widen the other models.
    if (typical_[weekly]) out.limits.include(typical_[weekly]->extremes);
    return out;
}

}  // namespace belfry::alarm
