#include "api/belfry/health.h"

#include "api/belfry/status.h"

#include <fmt/ranges.h>

#include <algorithm>

namespace belfry::api {
namespace {

using model::HealthCheck;

constexpr size_t ERRORS_SHOWN = 5;
constexpr int64_t LAG_NOTICE_MS = 10'000;  // longer than any store needs for a batch
constexpr int64_t LAG_WARNING_MS = 60'000;
constexpr int64_t REJECTION_MS = 75'000;  // a client that is rejected every minute keeps the finding alive

struct RejectionReason {
    std::string_view reason;
    std::string_view explanation;
    int64_t reported_ms = REJECTION_MS;  // after the last rejection
};
// A rejection's own message can quote any tenant's data, so findings use these texts.
constexpr RejectionReason REJECTION_REASONS[] = {
    {"series_limit",
     "a series limit has been reached (metric.max_series, a tenant's limit or the memory budget); the Cardinality page "
     "shows the cause",
     600'000},
    {"keys_limit", "it has too many combinations of name and tags (statsd.keys_max)"},
    {"delta_streams", "it has too many streams with delta temporality (otlp.delta_streams_max)"},
    {"too_old", "its timestamps are too old; check the sender's clock"},
    {"too_far_ahead", "its timestamps are in the future; check the sender's clock"},
    {"overloaded", "the server is overloaded or a limit has been reached"},
    {"unavailable", "the server cannot store it"},
    {"scrape_failed", "", 0},  // the target has its own alarm
    {"not_started", "", 0},    // the host has no systemd journal
    {"exemplar", "", 0},       // the sample is stored
};

void append_sentence(std::string& text, std::string_view sentence) {
    if (text.find(sentence) != std::string::npos) return;
    if (!text.empty()) text += text.ends_with('.') || text.ends_with('?') ? " " : ". ";
    text += sentence;
}

void find_storage_faults(const StatusFacts& facts, std::vector<ProblemFacts>& out) {
    // The alarm topic has no disk reserve, and catches up later.
    for (const ConsumerFacts& c : facts.consumers)
        if (c.state == ConsumerState::stopped && (c.id != "alarm_topic" || facts.disk.guard != DiskGuard::full))
            out.push_back(
                {true,
                 fmt::format("The {} has stopped: {}.", c.title, c.error.empty() ? "see the server log" : c.error),
                 HealthCheck::consumers, c.id});
    if (facts.disk.guard == DiskGuard::full)
        out.push_back({true, "The disk is full: new data is rejected until space is freed.", HealthCheck::disk});
    for (const StoreFacts& s : facts.stores)
        if (s.damaged > 0)
            out.push_back({true,
                           fmt::format("{}: {} {} corrupt and cannot be read.", s.title, s.damaged,
                                       s.damaged == 1 ? "file or block is" : "files or blocks are"),
                           HealthCheck::data_loss, s.id});
}

void find_lag(const StatusFacts& facts, std::vector<ProblemFacts>& out) {
    for (const ConsumerFacts& c : facts.consumers) {
        if (c.lag_ms <= LAG_NOTICE_MS || c.state == ConsumerState::stopped) continue;
        const bool alerts = c.lag_ms > LAG_WARNING_MS;
        // The error can contain a destination's URL, which only an administrator may see.
        out.push_back(
            {.sentence = fmt::format("{} {} consumer is lagging by {} s{}.",
                                     alerts ? "The" : "All accepted data is safe; the", c.title, c.lag_ms / 1000,
                                     alerts && !c.error.empty() ? ", because it cannot deliver or store its data" : ""),
             .check = HealthCheck::lag,
             .subject = c.id,
             .alerts = alerts});
    }
}

void find_rejections(const StatusFacts& facts, std::vector<ProblemFacts>& out) {
    if (const uint64_t count = refused_last_hour(facts); count > 0)
        out.push_back({false,
                       fmt::format("All accepted data is stored; {} {} rejected in the last hour.", count,
                                   count == 1 ? "record or request was" : "records or requests were"),
                       HealthCheck::ingestion});
    for (const RefusalFacts& rejection : facts.refusals) {
        std::string words = rejection.reason;
        std::replace(words.begin(), words.end(), '_', ' ');
        const auto* known = std::ranges::find(REJECTION_REASONS, rejection.reason, &RejectionReason::reason);
        RejectionReason reason = known != std::end(REJECTION_REASONS) ? *known : RejectionReason{"", words};
        if (reason.reason == "overloaded" && facts.disk.guard == DiskGuard::full)
            reason.explanation = "the disk is full";
        const auto endpoint = std::ranges::find(facts.receivers, rejection.receiver, &ReceiverFacts::id);
        if (rejection.total == 0 || endpoint == facts.receivers.end() ||
            std::abs(facts.now_ms - rejection.last_ms) >= reason.reported_ms)
            continue;
        out.push_back(
            {.sentence = fmt::format("Data from \"{}\" is being rejected: {}.", endpoint->title, reason.explanation),
             .check = HealthCheck::ingestion,
             .subject = rejection.reason,
             .alerts = true});
    }
}

/// " Unreachable: node 2 (b), node 3 (c).", or nothing.
std::string unreachable_nodes(const ClusterHealth& cluster) {
    return cluster.unreachable.empty() ? "" : fmt::format(" Unreachable: {}.", fmt::join(cluster.unreachable, ", "));
}

void find_cluster_faults(const ClusterHealth& cluster, std::vector<ProblemFacts>& out) {
    if (!cluster.has_leader) {
        out.insert(out.begin(),
                   {true,
                    "This node cannot reach a cluster leader: writes are rejected until a quorum elects one." +
                        unreachable_nodes(cluster),
                    HealthCheck::quorum});
        return;
    }
    for (const std::string& node : cluster.unreachable) {
        const size_t name = node.find('(') + 1;
        out.push_back({.sentence = fmt::format("Belfry's cluster cannot reach {}.", node),
                       .check = HealthCheck::cluster,
                       .subject = node.substr(name, node.size() - name - 1),
                       .alerts = true});
    }
    for (const std::string& problem : cluster.problems)
        out.push_back({.sentence = problem, .check = HealthCheck::replication, .alerts = true});
}

/// The first few errors, because one may be the cause of another; or else the first warning, or else the first notice.
Judgement judge_this_node(const std::vector<ProblemFacts>& findings, bool is_disk_full) {
    std::string errors;
    size_t shown = 0;
    for (const ProblemFacts& finding : findings) {
        if (!finding.is_error || (is_disk_full && finding.sentence.ends_with("disk is full."))) continue;
        append_sentence(errors, finding.sentence);
        if (++shown == ERRORS_SHOWN || finding.check == HealthCheck::consumers) break;
    }
    if (!errors.empty()) return {"error", errors};
    const ProblemFacts* worst = nullptr;
    for (const ProblemFacts& finding : findings) {
        if (alarm::spec_of(finding.check).scope == alarm::HealthScope::cluster) continue;
        if (worst == nullptr || level_of(finding) > level_of(*worst)) worst = &finding;
    }
    if (worst != nullptr) return {"warn", worst->sentence};
    return {"ok", "All accepted data is stored."};
}

}  // namespace

std::vector<ProblemFacts> health_findings(const StatusFacts& facts) {
    std::vector<ProblemFacts> out;
    find_storage_faults(facts, out);
    out.insert(out.end(), facts.problems.begin(), facts.problems.end());
    if (facts.disk.guard == DiskGuard::low)
        out.push_back({.sentence = "The disk is nearly full: the write-ahead log retains only records that are not yet "
                                   "stored or forwarded.",
                       .check = HealthCheck::disk,
                       .alerts = true});
    find_lag(facts, out);
    find_rejections(facts, out);
    if (facts.cluster) find_cluster_faults(*facts.cluster, out);
    return out;
}

alarm::HealthLevel level_of(const ProblemFacts& finding) {
    if (finding.is_error) return alarm::HealthLevel::error;
    return finding.alerts ? alarm::HealthLevel::warning : alarm::HealthLevel::notice;
}

alarm::HealthLevel level_of(HealthCheck check, const std::vector<ProblemFacts>& findings) {
    alarm::HealthLevel out = alarm::HealthLevel::ok;
    for (const ProblemFacts& finding : findings)
        if (finding.check == check) out = std::max(out, level_of(finding));
    return out;
}

bool check_applies(const alarm::HealthCheckSpec& spec, const StatusFacts& facts) {
    if (spec.scope == alarm::HealthScope::cluster) return facts.cluster.has_value();
    return spec.scope != alarm::HealthScope::shards || std::ranges::count(facts.stores, "shards", &StoreFacts::id) > 0;
}

Judgement judge(const StatusFacts& facts) {
    Judgement out = judge_this_node(health_findings(facts), facts.disk.guard == DiskGuard::full);
    if (!facts.cluster || !facts.cluster->has_leader) return out;
    if (facts.cluster->unreachable.empty() && facts.cluster->problems.empty()) return out;
    std::string degraded = "The cluster is degraded." + unreachable_nodes(*facts.cluster);
    for (const std::string& problem : facts.cluster->problems)
        degraded += " " + problem;
    if (out.state == "ok") return {"warn", degraded};
    return {out.state, out.sentence + " " + degraded};
}

}  // namespace belfry::api
