#include "insight/analyzer.h"

#include "base/ascii.h"
#include "http/url.h"
#include "insight/collector.h"
#include "insight/onset.h"
#include "insight/topology.h"
#include "model/internal_tenant.h"

#include <algorithm>
#include <iterator>

namespace belfry::insight {
namespace {

constexpr int64_t BASELINE_PER_INCIDENT = 4;
constexpr int64_t DEFAULT_BASELINE_MS_MIN = 10 * 60'000LL;
constexpr int64_t DEFAULT_BASELINE_MS_MAX = 6 * 3'600'000LL;
constexpr int64_t ONSET_SEARCH_MS_MAX = 400;
constexpr int64_t LAST_SEEN_TOLERANCE_MS = 3'600'000;  // the times of the entity index are approximate

struct CollectorJob {
    std::string signal;
    std::string_view tenant;
    std::function<Status(const CollectorInput&, query::Context&, Findings&)> collect;
    Findings found = {};
};

void run_collector(CollectorJob& job,
                   const CollectorInput& input,
                   const query::BudgetLimits& limits,
                   const query::Client& client) {
    query::Context context(job.tenant, limits, input.clock, client);
    job.found.windows = input.windows;
    const Status status = job.collect(input, context, job.found);
    if (status.ok()) return;
    const bool timed_out = status.error().code == Code::timeout;
    job.found.not_examined.push_back(
        {job.signal, timed_out ? "The analysis timed out. Use a shorter time range or raise insights.timeout"
                               : "A query failed: " + status.error().message});
}

void merge_findings(Findings& part, Findings& out) {
    std::ranges::move(part.all, std::back_inserter(out.all));
    std::ranges::move(part.calls, std::back_inserter(out.calls));
    std::ranges::move(part.placements, std::back_inserter(out.placements));
    std::ranges::move(part.traced, std::back_inserter(out.traced));
    for (Omission& omission : part.not_examined)
        if (std::ranges::count(out.not_examined, omission) == 0) out.not_examined.push_back(std::move(omission));
}

void add_indexed_relations(const entity::Graph& graph, Findings& out) {
    const int64_t since_ms = out.windows.baseline_start_ms - LAST_SEEN_TOLERANCE_MS;
    for (const auto& [ref, known] : graph.entities()) {
        if (known.last_seen_ms < since_ms) continue;
        if (ref.environment.empty())
            for (const std::string_view environment : known.environments)
                out.environments[ref].emplace(environment);
        for (const auto& [relation, other] : known.relations) {
            if (other->last_seen_ms < since_ms) continue;
            if (relation == entity::Relation::calls) {
                const model::EntityRef callee = as_called_from(other->ref, ref.environment);
                out.calls.push_back({ref, callee});
                // The state of a shared dependency still concerns every environment.
                if (callee != other->ref) out.placements.push_back({callee, other->ref});
            }
            if (relation == entity::Relation::runs_on) out.placements.push_back({ref, other->ref});
        }
    }
}

/// Its time range includes the baseline, so that a chart shows the change.
std::string default_evidence_path(const Finding& finding, const Evidence& evidence, const Windows& windows) {
    constexpr std::pair<std::string_view, std::string_view> PAGES[] = {
        {"promql", "/metrics"}, {"logql", "/logs"}, {"traceql", "/traces"}};
    std::string path = finding.entity.page_path();
    for (const auto& [language, page] : PAGES)
        if (evidence.language == language) path = fmt::format("{}?q={}", page, http::percent_encode(evidence.query));
    int64_t from_ms = windows.baseline_start_ms;
    if (finding.onset_ms != 0) from_ms = std::min(from_ms, finding.onset_ms - 60'000);
    return fmt::format("{}{}t={}..{}", path, path.find('?') == path.npos ? '?' : '&', from_ms, windows.end_ms);
}

void complete_evidence(std::vector<Finding>& findings, const Windows& windows) {
    for (Finding& finding : findings) {
        complete_evidence(finding.other_callers, windows);
        for (Evidence& evidence : finding.evidence) {
            if (evidence.summary.empty()) evidence.summary = finding.summary;
            if (evidence.path.empty()) evidence.path = default_evidence_path(finding, evidence, windows);
        }
    }
}

}  // namespace

Findings Analyzer::examine(const std::string& tenant,
                           const Windows& windows,
                           const query::BudgetLimits& limits,
                           const query::Client& client,
                           const std::optional<OnsetScope>& onset) const {
    const int64_t deadline_ms = parts_.clock.monotonic_ms() + parts_.config.timeout_ms;
    const auto snapshot = parts_.entities.current(tenant);
    query::Workers calling_thread(0);
    query::Workers& workers = limits.is_background ? calling_thread : parts_.workers;
    const promql::Engine engine(parts_.sources.metrics, workers);
    CollectorInput input{parts_.clock, parts_.sources, engine, workers, *snapshot, windows};
    Findings out;
    if (onset) {
        std::optional<model::EntityRef> scope = onset->entity;
        if (scope)
            if (const auto matches = find(tenant, *scope, true); !matches.empty()) scope = matches.front();
        query::BudgetLimits own = limits;
        own.wall_ms_max = ONSET_SEARCH_MS_MAX;
        query::Context context(tenant, own, parts_.clock, client);
        if (const Result<Windows> aligned = align_to_onset(input, context, scope, onset->environment); aligned.ok())
            input.windows = *aligned;
        else
            out.not_examined.push_back(
                {"metrics", "Onset detection did not finish, so the baseline may include the problem"});
    }
    const auto collect_tenant_events = [&tenant](const CollectorInput& from, query::Context& context, Findings& found) {
        return collect_events(from, tenant, context, found);
    };
    std::vector<CollectorJob> jobs = {
        {"events", model::INTERNAL_TENANT, collect_tenant_events},
        {"traces", tenant, collect_traces},
        {"logs", tenant, collect_logs},
        {"metrics", tenant, collect_resources},
        {"metrics", tenant, collect_service_metrics},
    };
    workers.run(jobs.size(), [&](size_t index) {
        // A slow collector leaves half of the remaining time to those that wait for its thread.
        const int64_t shares = index + workers.width() < jobs.size() ? 2 : 1;
        query::BudgetLimits own = limits;
        own.wall_ms_max = std::max<int64_t>(1, (deadline_ms - parts_.clock.monotonic_ms()) / shares);
        if (limits.wall_ms_max != 0) own.wall_ms_max = std::min(own.wall_ms_max, limits.wall_ms_max);
        run_collector(jobs[index], input, own, client);
    });

    out.windows = input.windows;
    for (CollectorJob& job : jobs)
        merge_findings(job.found, out);
    if (snapshot->scanned_ms == 0 || snapshot->graph.observations().is_truncated())
        out.not_examined.push_back(
            {"metrics", "The entity index is incomplete, so some hosts and pods are not linked to their services"});
    add_indexed_relations(snapshot->graph, out);
    complete_evidence(out.all, out.windows);
    return out;
}

std::optional<model::EntityRef> Analyzer::resolve(const std::string& tenant,
                                                  const model::EntityIdentity& identity) const {
    const std::vector<model::EntityRef> entities = parts_.entities.resolve(tenant, identity);
    if (entities.empty()) return std::nullopt;
    return entities.front();
}

std::vector<model::EntityRef> Analyzer::find(const std::string& tenant,
                                             const model::EntityRef& wanted,
                                             bool any_type) const {
    const auto snapshot = parts_.entities.cached(tenant);
    const entity::Entity* best = snapshot->graph.find(wanted);
    if (best != nullptr && best->ref == wanted) return {wanted};
    const auto fits = [](const std::string& a, const std::string& b) { return a.empty() || b.empty() || a == b; };
    const std::string name = lower(wanted.name);
    std::vector<model::EntityRef> out;
    for (const auto& [ref, known] : snapshot->graph.entities()) {
        if (!any_type && ref.type != wanted.type) continue;
        if (!fits(ref.environment, wanted.environment) || !fits(ref.name_space, wanted.name_space)) continue;
        if (lower(ref.name) != name && lower(ref.name_space + "/" + ref.name) != name &&
            !known.aliases.contains(wanted.name))
            continue;
        if (best == nullptr) best = snapshot->graph.find({ref.type, ref.name, ref.name_space, wanted.environment});
        if (best != nullptr && best != &known && best->ref.type == ref.type) out.push_back(ref);
    }
    if (best != nullptr) out.insert(out.begin(), best->ref);
    return out;
}

Windows windows_of(int64_t start_ms, int64_t end_ms) {
    const int64_t baseline_ms =
        std::clamp(BASELINE_PER_INCIDENT * (end_ms - start_ms), DEFAULT_BASELINE_MS_MIN, DEFAULT_BASELINE_MS_MAX);
    return {start_ms, end_ms, start_ms - baseline_ms, start_ms};
}

}  // namespace belfry::insight
