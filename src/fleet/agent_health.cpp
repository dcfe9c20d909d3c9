#include "fleet/agent_health.h"

#include "base/duration.h"
#include "fleet/json_fields.h"
#include "fleet/registry.h"

namespace belfry::fleet {
namespace {

/// Those of one request would contradict the total that is shown beside them.
std::string_view without_counts(std::string_view message) {
    constexpr std::string_view FIRST = "; first error: ";
    const size_t at = message.find(FIRST);
    return at == std::string_view::npos ? message : message.substr(at + FIRST.size());
}

/// The message in the server's JSON response, which `problem` quotes and may truncate; otherwise all of `problem`.
std::string rejection_reason(std::string_view problem) {
    constexpr std::string_view FIELD = R"("error":")";
    if (const size_t at = problem.find(FIELD); at != std::string_view::npos) {
        const Result<JsonView> body = JsonView::parse(fmt::format("{{{}", problem.substr(at)));
        problem.remove_prefix(at + FIELD.size());
        if (body.ok()) return shortened(without_counts(body->string_or("error", "")), REJECTION_BYTES_MAX);
    }
    return shortened(problem, REJECTION_BYTES_MAX);
}

}  // namespace

std::vector<AgentIssue> issues_of(const AgentView& view) {
    std::vector<AgentIssue> out;
    if (!view.heartbeat) return out;
    const Heartbeat& last = *view.heartbeat;
    if (!view.duplicate_address.empty())
        out.push_back(
            {"duplicate_name",
             fmt::format(
                 "the agent at {} is rejected, because it has the same name and machine ID; set host.instance on one",
                 view.duplicate_address)});
    if (!view.same_name_as.empty())
        out.push_back(
            {"duplicate_name", fmt::format("{} has the same name, so their metrics are mixed; set host.instance on one",
                                           view.same_name_as)});
    if (const int64_t skew_ms = view.clock_skew_ms.value_or(0); std::abs(skew_ms) > CLOCK_SKEW_MS_MAX)
        out.push_back(
            {"clock_skew", fmt::format("its clock is {} {} the server's; check NTP on both",
                                       format_duration_ms(std::abs(skew_ms)), skew_ms < 0 ? "behind" : "ahead of")});
    if (!last.problem.empty()) out.push_back({"delivery", last.problem});
    if (!last.finding.empty()) out.push_back({"status", last.finding});
    if (last.rejected_items > 0)
        out.push_back({"rejected_data",
                       fmt::format("{} of its samples, log lines or spans were rejected: {}", last.rejected_items,
                                   last.rejection.empty() ? "see the agent's log" : last.rejection)});
    return out;
}

void RejectionTracker::report(uint64_t rejected_total, int64_t monotonic_ms, Heartbeat& heartbeat) {
    if (std::exchange(total_, rejected_total) != rejected_total) {
        last_rejection_ms_ = monotonic_ms;
        if (reason_.empty()) reason_ = rejection_reason(heartbeat.rejection);
    } else if (monotonic_ms - last_rejection_ms_ >= QUIET_MS) {
        total_before_episode_ = total_;
        reason_.clear();
    }
    heartbeat.rejected_items = total_ - total_before_episode_;
    heartbeat.rejection = reason_;
}

}  // namespace belfry::fleet
