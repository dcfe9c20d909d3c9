#include "alarm/rules/data_gaps.h"

#include <algorithm>

namespace belfry::alarm {

void DataGaps::note_missed_sample(const std::string& metric, int64_t duration_ms) {
    const int64_t now_ms = clock_.monotonic_ms();
    const std::lock_guard lock(mutex_);
    std::erase_if(until_ms_, [now_ms](const auto& gap) { return gap.second <= now_ms; });
    until_ms_[metric] = now_ms + duration_ms;
}

bool DataGaps::affects_metric(std::string_view metric) const {
    if (affects_all_()) return true;
    const std::lock_guard lock(mutex_);
    const auto gap = until_ms_.find(metric);
    return gap != until_ms_.end() && clock_.monotonic_ms() < gap->second;
}

bool DataGaps::affects(const promql::Expr* expr) const {
    return affects_all_() || (expr != nullptr && reads_gap(*expr));
}

bool DataGaps::reads_gap(const promql::Expr& expr) const {
    if (const auto* selector = promql::try_as<promql::VectorSelector>(expr))
        return std::ranges::any_of(selector->matchers, [this](const model::Matcher& matcher) {
            return matcher.name() == model::METRIC_NAME &&
                   std::ranges::any_of(matcher.literals(),
                                       [this](std::string_view name) { return affects_metric(name); });
        });
    return std::ranges::any_of(promql::children(expr), [this](const promql::Expr* child) { return reads_gap(*child); });
}

}  // namespace belfry::alarm
