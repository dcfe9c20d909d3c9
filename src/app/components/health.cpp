#include "app/components/health.h"

#include "alarm/desk/ready_made.h"
#include "alarm/rules/alarm_outbox.h"
#include "alarm/rules/data_gaps.h"
#include "alarm/rules/live_query.h"
#include "api/belfry/health.h"
#include "base/log.h"
#include "model/external_labels.h"
#include "notify/direct.h"

#include <algorithm>

namespace belfry::app {
namespace {

using model::HealthCheck;

constexpr int64_t HEALTH_TICK_MS = 5'000;
constexpr int64_t OTHER_HOSTS_MS = 15'000;
constexpr int64_t DIRECT_FOR_MS_MIN = 30'000;  // an election or a start is no outage
constexpr size_t SUMMARY_BYTES_MAX = 600;      // further findings of one subject appear on the status page

bool is_about(const api::ProblemFacts& finding, HealthCheck check, std::string_view subject) {
    return finding.check == check && finding.subject == subject;
}

bool blocks_wal(const api::ProblemFacts& finding) {
    return is_about(finding, HealthCheck::disk, "write-ahead log") ||
           is_about(finding, HealthCheck::storage, "write-ahead log");
}

/// An alarm's transition could not be written or delivered.
bool blocks_alerting(const api::ProblemFacts& finding) {
    return blocks_wal(finding) || finding.check == HealthCheck::quorum ||
           is_about(finding, HealthCheck::consumers, "notify");
}

bool blocks_samples(const api::ProblemFacts& finding) {
    return blocks_wal(finding) || is_about(finding, HealthCheck::disk, "reserve") ||
           is_about(finding, HealthCheck::consumers, "metric_store");
}

/// The operator might not be notified.
bool withholds_heartbeat(const api::ProblemFacts& finding) {
    const bool is_operators = finding.tenant.empty() || finding.tenant == model::DEFAULT_TENANT;
    return blocks_alerting(finding) ||
           (finding.is_error && is_operators && alarm::spec_of(finding.check).scope == alarm::HealthScope::tenant);
}

}  // namespace

HealthComponent::HealthComponent(Shared& shared, const ComponentList& all, const Uses& uses)
    : shared_(shared),
      uses_(uses),
      status_(shared, all),
      host_(shared.config.host.instance.empty() ? shared.server.node : shared.config.host.instance),
      direct_(shared.clock, std::bind_front(&HealthComponent::send, this)),
      heartbeat_(shared.clock, shared.config.alarm_desk.heartbeat_url, shared.config.alarm_desk.heartbeat_interval_ms) {
}

Status HealthComponent::listen() {
    publish({});
    shared_.data_gaps->watch_for_suspend(shared_.config.query_alarms.hold_back_ms);
    ticks_.emplace("health", HEALTH_TICK_MS, [this] { run_checks(); });
    return {};
}

void HealthComponent::every_second() {
    shared_.data_gaps->note_running();
}

void HealthComponent::run_checks() {
    shared_.data_gaps->note_running();
    const api::StatusFacts facts = status_.facts();
    const Findings findings = api::health_findings(facts);
    gauges_.update(host_, facts, findings);
    if (std::ranges::any_of(findings, blocks_samples)) shared_.data_gaps->note_outage();
    if (facts.disk.guard == api::DiskGuard::full && !shared_.config.shards.is_enabled())
        shared_.data_gaps->note_full_disk();
    publish(findings);
    direct_.update(direct_failures(findings));
    if (!shared_.readiness.reasons().empty() || !shared_.leadership.may_act()) return;
    if (std::ranges::none_of(findings, withholds_heartbeat)) heartbeat_.send_if_due(stopping_.fd());
    if (shared_.config.alarm_desk.ready_made && std::ranges::none_of(findings, blocks_samples)) read_other_hosts();
}

alarm::LiveSample HealthComponent::sample_of(const api::ProblemFacts& finding) const {
    const alarm::HealthCheckSpec& spec = alarm::spec_of(finding.check);
    alarm::LiveSample out{.labels = {{"check", std::string(spec.id)}},
                          .value = static_cast<double>(api::level_of(finding)),
                          .annotations = {{"summary", finding.sentence}}};
    // The other alarms keep their identity across a failover.
    if (spec.scope == alarm::HealthScope::node || finding.check == HealthCheck::quorum)
        out.labels.emplace_back("host", host_);
    // A full disk has several consequences, and one alarm. Losing the host metrics too is news.
    if (!finding.subject.empty() && (finding.check != HealthCheck::disk || blocks_samples(finding)))
        out.labels.emplace_back(finding.check == HealthCheck::cluster ? "host" : "subject", finding.subject);
    return out;
}

void HealthComponent::publish(const Findings& findings) {
    for (auto& entry : samples_)
        entry.second.clear();
    const std::string operators(model::DEFAULT_TENANT);
    samples_[operators] = other_hosts_;
    for (const api::ProblemFacts& finding : findings) {
        if (api::level_of(finding) < alarm::HealthLevel::warning || blocks_alerting(finding)) continue;
        std::vector<alarm::LiveSample>& samples = samples_[finding.tenant.empty() ? operators : finding.tenant];
        alarm::LiveSample sample = sample_of(finding);
        const auto same = std::ranges::find(samples, sample.labels, &alarm::LiveSample::labels);
        if (same == samples.end()) {
            samples.push_back(std::move(sample));
            continue;
        }
        same->value = std::max(same->value, sample.value);
        std::string& summary = same->annotations.front().second;
        if (summary.size() < SUMMARY_BYTES_MAX && summary.find(finding.sentence) == std::string::npos)
            summary += " " + finding.sentence;
    }
    for (const auto& [tenant, samples] : samples_)
        shared_.live_metrics->publish(tenant, alarm::HEALTH_METRIC, samples);
}

void HealthComponent::read_other_hosts() {
    if (shared_.clock.monotonic_ms() < other_hosts_due_ms_) return;
    other_hosts_due_ms_ = shared_.clock.monotonic_ms() + OTHER_HOSTS_MS;
    const auto result =
        uses_.queries.run_own(std::string(model::DEFAULT_TENANT),
                              fmt::format("max by (check, host) (last_over_time({}[1m])) >= 2", alarm::HEALTH_METRIC));
    if (!result.ok()) return;  // the last known state holds
    other_hosts_.clear();
    const std::lock_guard lock(mutex_);
    other_notices_.clear();
    for (const promql::ResultSeries& series : result->series) {
        const std::string host(series.labels.get("host"));
        const auto checks = alarm::health_checks();
        const auto spec = std::ranges::find(checks, series.labels.get("check"), &alarm::HealthCheckSpec::id);
        if (host == host_ || spec == checks.end() || spec->scope != alarm::HealthScope::node) continue;
        other_hosts_.push_back(
            {.labels = {{"check", std::string(spec->id)}, {"host", host}},
             .value = series.samples.values.back(),
             .annotations = {
                 {"summary",
                  fmt::format("Belfry on {} {}. Run `belfry status` there for the cause; for an agent, see Agents.",
                              host, spec->failure)}}});
        other_notices_.push_back({.sentence = other_hosts_.back().annotations.front().second,
                                  .check = spec->check,
                                  .tenant = std::string(model::DEFAULT_TENANT)});
    }
}

std::vector<DirectAlarms::Failure> HealthComponent::direct_failures(const Findings& findings) const {
    std::vector<DirectAlarms::Failure> out;
    for (const api::ProblemFacts& finding : findings) {
        if (!blocks_alerting(finding)) continue;
        const alarm::LiveSample sample = sample_of(finding);
        const alarm::HealthCheckSpec& spec = alarm::spec_of(finding.check);
        const std::string selector = fmt::format("{}{{check=\"{}\"}}", alarm::HEALTH_METRIC, spec.id);
        for (const auto& definition : uses_.alarms.definitions().list(model::DEFAULT_TENANT)) {
            const bool is_its_alarm =
                definition->name == spec.alarm_name || definition->expression.starts_with(selector);
            if (!is_its_alarm || !definition->actions_enabled) continue;
            std::map<std::string, std::string> labels(definition->labels.begin(), definition->labels.end());
            labels.insert(sample.labels.begin(), sample.labels.end());
            model::Alarm alarm{.id = alarm::stable_uuid({definition->id, host_}),
                               .source = model::AlarmSource::query,
                               .definition_id = definition->id,
                               .name = definition->name,
                               .severity = definition->severity,
                               .labels = {labels.begin(), labels.end()},
                               .annotations = definition->annotations,
                               .reason = finding.sentence};
            std::erase_if(alarm.annotations,
                          [](const auto& pair) { return pair.second.find("{{") != std::string::npos; });
            alarm::add_live_annotations(sample.annotations, alarm.annotations);
            if (definition->ready_made) model::attach_external_labels(prometheus_.current().external_labels, alarm);
            out.push_back({std::move(alarm), std::max(definition->for_ms, DIRECT_FOR_MS_MIN)});
        }
    }
    return out;
}

bool HealthComponent::send(const model::AlarmEvent& event) const {
    const notify::DirectResult sent = notify::send_directly({.clock = shared_.clock,
                                                             .catalog = uses_.catalog.catalog(),
                                                             .config = shared_.config.notify,
                                                             .public_url = shared_.server.public_url,
                                                             .cancel_fd = stopping_.fd()},
                                                            event);
    if (!sent.error.empty())
        log_warn("app", "cannot deliver a notification about this node",
                 {{"alarm", event.alarm.name}, {"error", sent.error}});
    return sent.delivered;
}

void HealthComponent::add_status(api::StatusFacts& out) const {
    if (!shared_.leadership.leads()) return;
    const std::lock_guard lock(mutex_);
    out.problems.insert(out.problems.end(), other_notices_.begin(), other_notices_.end());
    if (const std::string problem = heartbeat_.problem(); !problem.empty())
        out.problems.push_back({.sentence = fmt::format("The outgoing heartbeat is failing: {}.", problem),
                                .check = HealthCheck::heartbeat,
                                .alerts = true});
}

void HealthComponent::stop() {
    stopping_.raise();
    ticks_.reset();
}

}  // namespace belfry::app
