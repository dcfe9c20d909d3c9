#include "app/components/incidents.h"

#include "alarm/rules/indicators.h"
#include "api/belfry/alarm_entity.h"
#include "app/demo/demo.h"
#include "app/task.h"
#include "base/cpu_time.h"
#include "base/log.h"
#include "entity/index.h"
#include "incident/routes.h"
#include "incident/stats.h"
#include "insight/analyzer.h"
#include "insight/topology.h"
#include "model/control_alert.h"
#include "notify/demo_alarms.h"
#include "notify/message.h"

namespace belfry::app {
namespace {

constexpr int64_t PENDING_CHECK_MS = 3'000;
/// A pending alarm is analyzed this long before it fires: late enough to see the failure, and in time for its notification.
constexpr int64_t ANALYSIS_LEAD_MS = 30'000;
constexpr int64_t ARCHIVE_RETRY_MS = 10'000;
constexpr int ARCHIVE_FAILURES_REPORTED = 6;

}  // namespace

IncidentComponent::IncidentComponent(Shared& shared,
                                     const Uses& uses,
                                     EventComponent& event_log,
                                     const insight::Analyzer& analyzer)
    : shared_(shared),
      uses_(uses),
      tracker_(tracker_parts()),
      archive_(uses.queries.lines(), std::bind_front(&EventComponent::write, &event_log)),
      scheduler_(scheduler_parts(analyzer)) {}

incident::Tracker::Parts IncidentComponent::tracker_parts() {
    const auto neighbors = [this](const std::string& tenant, const model::EntityRef& subject) {
        return incident::neighbors_in(uses_.entities.index().cached(tenant)->graph, subject);
    };
    return {.clock = shared_.clock,
            .config = shared_.config.insights,
            .alarms = [this] { return uses_.alarms.store().alarms(""); },
            .describe = std::bind_front(&IncidentComponent::describe, this),
            .neighbors = neighbors,
            .refresh_graph = [this](const std::string& tenant) { (void)uses_.entities.index().current(tenant); }};
}

incident::AnalysisScheduler::Parts IncidentComponent::scheduler_parts(const insight::Analyzer& analyzer) {
    const auto examine = [this, &analyzer](const incident::Firing& lead, const insight::Windows& windows) {
        std::optional<insight::OnsetScope> onset;
        if (const auto subject = lead.subject()) onset = {subject, lead.about.environment};
        std::optional findings =
            analyzer.examine(lead.tenant, windows, uses_.queries.own_limits(), {.disconnected = stopping_}, onset);
        if (*stopping_) findings.reset();
        return findings;
    };
    return {.clock = shared_.clock,
            .config = shared_.config.insights,
            .tracker = tracker_,
            .examine = examine,
            .store = std::bind_front(&incident::Archive::add_report, &archive_),
            .cpu_ns = thread_cpu_ns};
}

Status IncidentComponent::open() {
    uses_.notifications.engine().use_incidents(tracker_);
    return {};
}

void IncidentComponent::add_routes(http::Router& router) {
    incident::add_incident_routes(router,
                                  {.clock = shared_.clock,
                                   .config = shared_.config.insights,
                                   .tracker = tracker_,
                                   .archive = archive_,
                                   .logs = uses_.queries.lines(),
                                   .limits = shared_.config.query,
                                   .public_url = [this] { return uses_.notifications.engine().external_url(); }});
}

incident::AlarmDescription IncidentComponent::describe(const model::Alarm& alarm) const {
    const api::AlarmApiParts parts{.clock = shared_.clock,
                                   .store = uses_.alarms.store(),
                                   .catalog = uses_.catalog.catalog(),
                                   .desk = uses_.alarms.desk(),
                                   .definitions = uses_.alarms.definitions(),
                                   .engine = uses_.queries.engine(),
                                   .rule_of = std::bind_front(&RuleComponent::definition_of, &uses_.rules),
                                   .resolve = std::bind_front(&entity::Index::resolve, &uses_.entities.index())};
    api::AlarmEntities::Found found = api::AlarmEntities(parts).of(alarm);
    if (notify::is_demo_alarm(parts.catalog, alarm)) found.environment = model::DEMO_ENVIRONMENT;
    return {notify::summary_of(alarm), std::move(found.entities), std::move(found.environment)};
}

std::vector<incident::PendingAlarm> IncidentComponent::alarms_about_to_fire() const {
    std::vector<incident::PendingAlarm> out;
    const int64_t horizon_ms = shared_.clock.now_ms() + ANALYSIS_LEAD_MS;
    for (const auto& view : uses_.query_alarms.book().views())
        for (const auto& [id, since_ms] : view->pending_since_ms) {
            const catalog::AlarmDefinition& definition = *view->definition;
            if (since_ms + definition.for_ms > horizon_ms) continue;
            const alarm::Indicator* indicator = alarm::find_indicator(definition.indicator);
            const auto cause = view->covered_by.find(id);
            if (auto stored = uses_.alarms.store().find(definition.tenant, id))
                out.push_back({std::move(stored), since_ms - (indicator != nullptr ? indicator->lag_ms : 0),
                               cause == view->covered_by.end() ? "" : cause->second});
        }
    uses_.rules.visit_pending("", [&](model::Alarm record, int64_t for_ms, const std::string& covered_by) {
        const int64_t since_ms = record.state_updated_ms;
        if (since_ms + for_ms <= horizon_ms && !model::is_control_alert(record))
            out.push_back({std::make_shared<const model::Alarm>(std::move(record)), since_ms, covered_by});
    });
    return out;
}

void IncidentComponent::every_second() {
    if (*stopping_ || !shared_.leadership.may_act()) return;
    const int64_t now_ms = shared_.clock.monotonic_ms();
    const uint64_t version = tracker_.version();
    if (!is_task_running(correlating_)) {
        std::vector<incident::PendingAlarm> pending;
        if (shared_.config.insights.analyze_alarms && now_ms >= next_pending_check_ms_) {
            next_pending_check_ms_ = now_ms + PENDING_CHECK_MS;
            pending = alarms_about_to_fire();
            if (pending.empty()) tracker_.set_pending({});
        }
        if (std::exchange(correlated_version_, version) != version || !pending.empty())
            correlating_ = std::async(std::launch::async, [this, alarms = std::move(pending)] {
                tracker_.correlate_new();
                if (!alarms.empty()) tracker_.set_pending(alarms);
            });
    }
    if (!is_task_running(analyzing_) && scheduler_.is_due())
        analyzing_ = std::async(std::launch::async, [this] {
            scheduler_.step();
            (void)archive_.flush({}, shared_.clock.now_ms());  // `archive` retries and reports a failure
        });
    if (is_task_running(archiving_) || now_ms < retry_archive_ms_) return;
    if (std::exchange(archived_version_, version) != version || archive_.has_unsaved() ||
        shared_.clock.now_ms() >= next_closing_ms_)
        archiving_ = std::async(std::launch::async, [this] { archive(); });
}

void IncidentComponent::archive() {
    const incident::Tracker::Closing closing = tracker_.closing();
    incident::incidents_open.set(static_cast<double>(closing.open_count));
    std::vector<incident::Incident> kept = closing.due;
    if (!Demo::is_on(uses_.catalog.catalog()))
        std::erase_if(kept, [](const incident::Incident& one) { return one.environment() == model::DEMO_ENVIRONMENT; });
    const Status written = archive_.flush(kept, shared_.clock.now_ms());
    next_closing_ms_ = written.ok() ? closing.next_ms : 0;
    if (written.ok()) {
        for (const incident::Incident& one : closing.due)
            tracker_.close(one);
    } else {
        retry_archive_ms_ = shared_.clock.monotonic_ms() + ARCHIVE_RETRY_MS;
    }
    const std::lock_guard lock(mutex_);
    archive_error_ = written.ok() ? "" : written.error().message;
    archive_failures_ = written.ok() ? 0 : archive_failures_ + 1;
}

void IncidentComponent::add_status(api::StatusFacts& out) const {
    for (const std::string& tenant : tracker_.full_tenants())
        out.problems.push_back(
            {.sentence = fmt::format("Incidents contain {} alarms, which is the limit. Further alarms are "
                                     "notified without an incident or a likely cause.",
                                     incident::Tracker::FIRINGS_MAX),
             .check = model::HealthCheck::collection,
             .subject = "incidents",
             .tenant = tenant});
    const std::lock_guard lock(mutex_);
    if (archive_failures_ >= ARCHIVE_FAILURES_REPORTED)
        out.problems.push_back({.sentence = "Analyses and resolved incidents cannot be stored: " + archive_error_,
                                .check = model::HealthCheck::collection,
                                .subject = "incident history"});
}

void IncidentComponent::stop() {
    *stopping_ = true;
    for (const std::future<void>* task : {&correlating_, &analyzing_, &archiving_})
        if (task->valid()) task->wait();
    incident::incidents_open.set(0);
    incident::analyses_queued.set(0);
    if (!shared_.leadership.may_act()) return;
    if (const Status written = archive_.flush({}, shared_.clock.now_ms()); !written.ok())
        log_warn("incident", "cannot store the last analyses", {{"error", written.error().message}});
}

}  // namespace belfry::app
