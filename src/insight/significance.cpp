#include "insight/significance.h"

#include "base/hash.h"

#include <cmath>

namespace belfry::insight {
namespace {

constexpr double INDEPENDENT_EVENTS_PER_SLOT = 3;
constexpr double HALF_CERTAIN_SCORE = 8;
constexpr double SHIFT_RANKS[] = {0.5, 0.9, 0.99};
constexpr double SHIFT_FACTOR_MIN = 2;
constexpr double TAIL_VALUES_MIN = 3;

double g_term(double observed, double expected) {
    return observed > 0 ? observed * std::log(observed / expected) : 0;
}

double two_sided_rate_score(Proportion a, Proportion b) {
    const double pooled = (a.count + b.count) / (a.total + b.total);
    return g_term(a.count, pooled * a.total) + g_term(b.count, pooled * b.total);
}

Proportion proportion_above(const Reservoir& sample, double threshold) {
    const auto first = std::ranges::upper_bound(sample.values(), threshold, {}, &Reservoir::Value::value);
    return {static_cast<double>(sample.values().end() - first), static_cast<double>(sample.values().size())};
}

std::optional<UpwardShift> shift_at(double rank, const Reservoir& before, const Reservoir& during) {
    UpwardShift out{.rank = rank, .before = before.quantile(rank), .during = during.quantile(rank)};
    if (out.during <= 0 || out.during < SHIFT_FACTOR_MIN * out.before) return std::nullopt;
    out.threshold = (2 * out.before + out.during) / 3;
    const Proportion usual = proportion_above(before, out.threshold);
    const Proportion raised = proportion_above(during, out.threshold);
    TimeSlots slots;
    for (const Reservoir::Value& one : during.values())
        if (one.value > out.threshold) slots.set(one.slot);
    out.score = proportion_score(usual, raised) * independent_share(raised.count, slots);
    out.added = (raised.value() - usual.value()) * (during.quantile(1 - raised.value() / 2) - before.quantile(0.5));
    return out;
}

}  // namespace

double rate_score(Proportion before, Proportion during) {
    return before.total > 0 && during.value() > before.value() ? two_sided_rate_score(before, during) : 0;
}

double proportion_score(Proportion before, Proportion during) {
    const double of_events = rate_score(before, during);
    if (of_events <= 0) return 0;
    return of_events + two_sided_rate_score({before.total - before.count, before.total},
                                            {during.total - during.count, during.total});
}

double independent_share(double count, const TimeSlots& slots) {
    return std::min(1.0, INDEPENDENT_EVENTS_PER_SLOT * static_cast<double>(slots.count()) / std::max(1.0, count));
}

double skipped_step_relevance(Proportion before, Proportion during) {
    constexpr double ONE_USER_REQUESTS = 2;
    constexpr double RELEVANCE_MAX = 0.9;  // a harmless release also removes steps
    return RELEVANCE_MAX * (during.value() - before.value()) * during.count / (during.count + ONE_USER_REQUESTS);
}

double certainty_of_score(double score) {
    return score * score / (score * score + HALF_CERTAIN_SCORE * HALF_CERTAIN_SCORE);
}

void Reservoir::add(double value, uint8_t slot, uint64_t trace) {
    ++offered_;
    if (std::exchange(last_trace_, trace) == trace) return;
    const Value one{static_cast<float>(value), slot};
    if (++traces_ <= CAPACITY) return values_.push_back(one);
    if (const uint64_t index = hash64("reservoir", traces_) % traces_; index < CAPACITY) values_[index] = one;
}

void Reservoir::sort() {
    std::ranges::sort(values_, {}, &Value::value);
}

double Reservoir::quantile(double rank) const {
    return values_.empty() ? 0 : values_[static_cast<size_t>(rank * static_cast<double>(values_.size() - 1))].value;
}

double Reservoir::values_per_trace() const {
    return Proportion{static_cast<double>(offered_), static_cast<double>(traces_)}.value();
}

std::optional<UpwardShift> find_upward_shift(const Reservoir& before, const Reservoir& during) {
    constexpr double TAIL_ADVANTAGE_MIN = 1.25;  // a lower quantile is easier to understand
    const auto size = static_cast<double>(std::min(before.values().size(), during.values().size()));
    std::optional<UpwardShift> best;
    for (const double rank : SHIFT_RANKS) {
        if (rank != SHIFT_RANKS[0] && size * (1 - rank) < TAIL_VALUES_MIN) break;
        const std::optional<UpwardShift> shift = shift_at(rank, before, during);
        if (shift && shift->score > (best ? TAIL_ADVANTAGE_MIN * best->score : 0)) best = shift;
    }
    return best;
}

}  // namespace belfry::insight
