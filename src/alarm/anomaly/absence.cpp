#include "alarm/anomaly/absence.h"

#include "base/hash.h"
#include "model/entity.h"
#include "query/promql/functions.h"

#include <algorithm>

namespace belfry::alarm {
namespace {

constexpr int64_t RECURRENCE_WINDOW_MS = 14 * 86'400'000LL;
constexpr int64_t ABSENT_STEPS_MIN = 3;
constexpr int RESOLVING_STEPS = 5;  // at the normal level, because missing data does not resolve an alarm

bool names_replica(std::string_view label) {
    using enum model::EntityField;
    const std::optional<model::EntityField> field = model::entity_field_of(label);
    return field == instance || field == host || field == pod || field == container || field == version;
}

int64_t longest_rate_range_ms(const promql::Expr& expr) {
    const auto* call = promql::try_as<promql::Call>(expr);
    if (call != nullptr && (call->function->name == "rate" || call->function->name == "increase"))
        if (const auto* range = promql::try_as<promql::MatrixSelector>(*call->args.front())) return range->range_ms;
    int64_t out = 0;
    for (const promql::Expr* child : promql::children(expr))
        out = std::max(out, longest_rate_range_ms(*child));
    return out;
}

}  // namespace

void RecurringDuration::add(int64_t end_ms, int64_t duration_ms) {
    for (Occurrence& earlier : occurrences_)
        if (earlier.duration_ms <= duration_ms) ++earlier.outlasted_by;
    std::erase_if(occurrences_, [end_ms](const Occurrence& earlier) {
        return earlier.outlasted_by >= 2 || end_ms - earlier.end_ms > RECURRENCE_WINDOW_MS;
    });
    occurrences_.push_back({.end_ms = end_ms, .duration_ms = duration_ms});
}

int64_t RecurringDuration::usual_ms(int64_t now_ms) const {
    int64_t longest_ms = 0;
    int64_t second_ms = 0;
    for (const Occurrence& one : occurrences_) {
        if (now_ms - one.end_ms > RECURRENCE_WINDOW_MS) continue;
        second_ms = std::max(second_ms, std::min(longest_ms, one.duration_ms));
        longest_ms = std::max(longest_ms, one.duration_ms);
    }
    return 2 * second_ms;
}

uint64_t replica_group_of(model::LabelsView labels) {
    const bool is_in_pod = !model::identify(labels).get(model::EntityField::pod).empty();
    uint64_t out = 0;
    for (const model::Label& label : labels) {
        const bool is_runtime_id =  // of cAdvisor and kube-state-metrics
            is_in_pod && (label.name == "id" || label.name == "uid" || label.name == "name" || label.name == "image");
        if (!is_runtime_id && !names_replica(label.name)) out = hash64(label.value, hash64(label.name, out));
    }
    return out;
}

int64_t replica_fade_ms(const promql::Expr& query, model::LabelsView labels) {
    for (const model::Label& label : labels)
        if (names_replica(label.name)) return longest_rate_range_ms(query);
    return 0;
}

void Presence::note_value(int64_t time_ms, int64_t step_ms) {
    if (first_ms_ == 0) first_ms_ = last_ms_ = time_ms;
    if (time_ms - last_ms_ > step_ms) gaps_.add(time_ms, time_ms - last_ms_ - step_ms);
    last_ms_ = std::max(last_ms_, time_ms);
    reported_steps_ = 0;
}

bool Presence::is_missing(const Verdict& last, const Surroundings& now) const {
    // No value is like a value of 0, which is normal for rare errors and while a series warms up.
    if (last.bands.lower_strong <= 0 && last.bands.upper_strong >= 0) return false;
    const int64_t confirmation_ms = ABSENT_STEPS_MIN * now.step_ms;
    const bool is_churn = now.replica_seen_ms >= last_ms_ + confirmation_ms || lifetime_ms() < now.usual_lifetime_ms;
    if (is_churn || now.time_ms - last_ms_ > now.retired_after_ms) return false;
    if (last.level == Level::strong || is_reported()) return true;  // its alarm keeps firing
    return now.time_ms - std::max(last_ms_, now.ingested_from_ms) >= confirmation_ms + gaps_.usual_ms(now.time_ms);
}

std::optional<Level> Presence::judge_absence(const Verdict& last, const Surroundings& now) {
    if (is_missing(last, now)) {
        reported_steps_ = RESOLVING_STEPS;
        return Level::strong;
    }
    if (!is_reported()) return std::nullopt;
    --reported_steps_;
    return Level::normal;
}

}  // namespace belfry::alarm
