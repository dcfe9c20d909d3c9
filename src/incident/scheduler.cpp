#include "incident/scheduler.h"

#include "incident/explainer.h"
#include "incident/stats.h"
#include "insight/analyzer.h"

#include <algorithm>
#include <array>

namespace belfry::incident {
namespace {

/// After an alarm fires.
constexpr std::array<int64_t, 3> REFRESH_AFTER_MS = {60'000, 300'000, 900'000};
/// A refresh runs this much earlier if it can share an examination.
constexpr int64_t EARLY_REFRESH_MS = 30'000;
/// Alarms share an examination if their windows differ by at most this.
constexpr int64_t SHARED_WINDOW_MS = 120'000;
/// A condition holds some time after the failure began.
constexpr int64_t DETECTION_LAG_MS = 60'000;
/// Unless metrics show the onset, the baseline ends this long before the analyzed window, which suits a rule over five minutes.
constexpr int64_t BASELINE_GAP_MS = 240'000;
constexpr int64_t ANALYZED_WINDOW_MS_MAX = 3'600'000;
/// Lets the alarms of a storm accumulate.
constexpr int64_t EXAMINATION_PAUSE_MS = 2'000;
/// The CPU budget of this period can be spent at once.
constexpr int64_t BUDGET_BURST_MS = 30'000;

int64_t analysis_due_ms(const Firing& firing) {
    if (firing.analyses.empty()) return 0;
    if (firing.id.empty() || !firing.is_firing()) return INT64_MAX;
    const int64_t last_ms = firing.analyses.back().at_ms;
    if (last_ms < firing.fired_ms) return firing.fired_ms + (firing.cause() != nullptr ? REFRESH_AFTER_MS.front() : 0);
    for (const int64_t after_ms : REFRESH_AFTER_MS)
        if (firing.fired_ms + after_ms > last_ms + EARLY_REFRESH_MS) return firing.fired_ms + after_ms;
    return INT64_MAX;
}

model::TimeRange analyzed_range(const Firing& firing, int64_t now_ms) {
    int64_t end_ms = firing.is_firing() ? now_ms : std::min(now_ms, firing.resolved_ms);
    if (!firing.id.empty()) end_ms = std::min(end_ms, firing.fired_ms + REFRESH_AFTER_MS.back());
    const int64_t start_ms = std::min(firing.onset_ms, end_ms) - DETECTION_LAG_MS;
    return {start_ms, std::min(end_ms, start_ms + ANALYZED_WINDOW_MS_MAX)};
}

}  // namespace

bool AnalysisScheduler::is_due() const {
    return parts_.config.analyze_alarms && parts_.clock.monotonic_ms() >= paused_until_ms_ &&
           (parts_.tracker.version() != seen_version_ || parts_.clock.now_ms() >= next_due_ms_);
}

std::vector<FiringPtr> AnalysisScheduler::next_batch(int64_t now_ms) {
    seen_version_ = parts_.tracker.version();
    std::vector<FiringPtr> out = parts_.tracker.analyzable();
    std::vector<FiringPtr> due;
    next_due_ms_ = INT64_MAX;
    for (const FiringPtr& firing : out) {
        next_due_ms_ = std::min(next_due_ms_, analysis_due_ms(*firing));
        if (analysis_due_ms(*firing) <= now_ms) due.push_back(firing);
    }
    analyses_queued.set(static_cast<double>(due.size()));
    if (due.empty()) return {};
    // Tenants take turns. A first analysis precedes refreshes, and a new alarm precedes a backlog.
    const FiringPtr lead = *std::ranges::min_element(due, {}, [this](const FiringPtr& firing) {
        return std::tuple(served_ms_[firing->tenant], !firing->is_firing(), !firing->analyses.empty(),
                          -firing->onset_ms);
    });
    const model::TimeRange shared = analyzed_range(*lead, now_ms);
    std::erase_if(out, [&](const FiringPtr& firing) {
        const model::TimeRange own = analyzed_range(*firing, now_ms);
        return firing == lead || firing->tenant != lead->tenant ||
               analysis_due_ms(*firing) > now_ms + EARLY_REFRESH_MS ||
               std::max(std::abs(own.from_ms - shared.from_ms), std::abs(own.to_ms - shared.to_ms)) > SHARED_WINDOW_MS;
    });
    out.insert(out.begin(), lead);
    return out;
}

void AnalysisScheduler::analyze(const std::vector<FiringPtr>& batch, int64_t now_ms) {
    model::TimeRange range = analyzed_range(*batch.front(), now_ms);
    std::map<std::tuple<std::optional<model::EntityRef>, std::string, std::string>, std::vector<FiringPtr>> by_scope;
    for (const FiringPtr& firing : batch) {
        range.from_ms = std::min(range.from_ms, analyzed_range(*firing, now_ms).from_ms);
        by_scope[{firing->subject(), firing->about.environment, firing->name}].push_back(firing);
    }
    insight::Windows windows = insight::windows_of(range.from_ms, range.to_ms);
    windows.baseline_start_ms -= BASELINE_GAP_MS;
    windows.baseline_end_ms -= BASELINE_GAP_MS;
    const auto findings = parts_.examine(*batch.front(), windows);
    if (!findings) return;
    examinations_total.add();
    Explainer explainer(*findings);
    Analysis analysis{.at_ms = now_ms, .start_ms = range.from_ms, .end_ms = range.to_ms};
    for (const auto& [scope, firings] : by_scope) {
        const insight::Report report = explainer.report(*firings.front());
        analysis.report_id = parts_.store(*firings.front(), now_ms, report);
        for (const FiringPtr& firing : firings) {
            analysis.cause = claimed_cause(*firing, report);
            parts_.tracker.add_analysis(*firing, analysis);
        }
    }
    analyzed_alarms_total.add(batch.size());
}

void AnalysisScheduler::step() {
    if (!is_due()) return;
    const int64_t began_ms = parts_.clock.monotonic_ms();
    const int64_t began_cpu_ns = parts_.cpu_ns();
    const int64_t now_ms = parts_.clock.now_ms();
    const std::vector<FiringPtr> batch = next_batch(now_ms);
    if (batch.empty()) return;
    analyze(batch, now_ms);
    served_ms_[batch.front()->tenant] = began_ms;
    const int64_t cpu_ns = parts_.cpu_ns() - began_cpu_ns;
    analysis_cpu_seconds.add(static_cast<double>(cpu_ns) / 1e9);
    const int64_t cost_ms = cpu_ns * 100 / static_cast<int64_t>(parts_.config.cpu_percent) / 1'000'000;
    budget_spent_until_ms_ = std::max(budget_spent_until_ms_, began_ms - BUDGET_BURST_MS) + cost_ms;
    paused_until_ms_ = std::max(budget_spent_until_ms_, began_ms + EXAMINATION_PAUSE_MS);
}

}  // namespace belfry::incident
