#include "alarm/rules/data_gaps.h"

#include <algorithm>

namespace belfry::alarm {
namespace {

constexpr const char* ANY_METRIC = "(any metric)";
constexpr const char* UNRESERVED_DATA = "(without disk reserve)";

}  // namespace

void DataGaps::note_missed_sample(const std::string& metric, int64_t duration_ms) {
    const int64_t now_ms = clock_.monotonic_ms();
    const std::lock_guard lock(mutex_);
    std::erase_if(until_ms_, [now_ms](const auto& gap) { return gap.second <= now_ms; });
    until_ms_[metric] = now_ms + duration_ms;
}

void DataGaps::watch_for_suspend(int64_t recovery_ms) {
    const std::lock_guard lock(mutex_);
    recovery_ms_ = recovery_ms;
    running_ms_ = clock_.now_ms();
}

void DataGaps::note_outage() {
    const std::lock_guard lock(mutex_);
    until_ms_[ANY_METRIC] = clock_.monotonic_ms() + recovery_ms_;
}

void DataGaps::note_full_disk() {
    const std::lock_guard lock(mutex_);
    until_ms_[UNRESERVED_DATA] = clock_.monotonic_ms() + recovery_ms_;
}

bool DataGaps::is_recovering() const {
    constexpr int64_t SUSPEND_MS_MIN = 30'000;
    const std::lock_guard lock(mutex_);
    const int64_t now_ms = clock_.now_ms();
    if (now_ms - std::exchange(running_ms_, now_ms) > SUSPEND_MS_MIN)
        recovered_ms_ = clock_.monotonic_ms() + recovery_ms_;
    return clock_.monotonic_ms() < recovered_ms_;
}

bool DataGaps::has_gap(std::string_view name) const {
    const std::lock_guard lock(mutex_);
    const auto gap = until_ms_.find(name);
    return gap != until_ms_.end() && clock_.monotonic_ms() < gap->second;
}

bool DataGaps::affects_metric(std::string_view metric) const {
    if (affects_all_() || is_recovering() || has_gap(metric) || has_gap(ANY_METRIC)) return true;
    return has_gap(UNRESERVED_DATA) && !metric.starts_with("node_") &&
           (!metric.starts_with("belfry_") || metric.starts_with("belfry_service_"));
}

bool DataGaps::affects(const promql::Expr* expr) const {
    return affects_all_() || is_recovering() || (expr != nullptr ? reads_gap(*expr) : has_gap(UNRESERVED_DATA));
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
