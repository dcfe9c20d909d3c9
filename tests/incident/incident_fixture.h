#pragma once

#include "incident/scheduler.h"
#include "notify/message.h"
#include "notify/notify_fixture.h"

namespace belfry::tests {

/// A notification engine with a real tracker, scheduler and ranking. The test supplies the call graph and the findings.
class IncidentFixture : public NotifyFixture {
  public:
    static constexpr const char* SLOW_DB = "db takes 2 s for queries, up from 4 ms";

    IncidentFixture() { restart(); }
    ~IncidentFixture() { engine.reset(); }

    void restart() {
        engine.reset();
        incidents = &tracker.emplace(tracker_parts());
        const auto examine = [this](const incident::Firing&, const insight::Windows& windows) {
            examined.push_back(windows);
            cpu_ms += examination_cpu_ms;
            return std::optional(findings);
        };
        scheduler.emplace(incident::AnalysisScheduler::Parts{clock, insights, *tracker, examine,
                                                             [](const auto&...) { return "report"; },
                                                             [this] { return cpu_ms * 1'000'000; }});
        open();
    }

    void calls(const std::string& caller, const std::string& callee) {
        findings.calls.push_back({.caller = {.name = caller}, .callee = {.name = callee}});
    }
    void slow_down_db() {
        findings.all.push_back({.kind = insight::FindingKind::self_time,
                                .entity = {.name = "db"},
                                .strength = 1,
                                .effect = 2,
                                .summary = SLOW_DB,
                                .evidence = {{.summary = SLOW_DB, .language = "traceql", .query = "{}"}}});
    }
    void route_by_incident(const std::string& type) {
        method("team", type);
        routing("route: {receiver: team, group_by: [incident], group_wait: 5s, group_interval: 20s}");
    }
    /// The alarm's ID is its service.
    void fire(const std::string& service) { ring(service, {{"service", service}}); }
    void resolve(const std::string& service) { calm(service, {{"service", service}}); }
    void work(int64_t ms = 0) {
        clock.advance_ms(ms);
        tracker->correlate_new();
        scheduler->step();
    }
    std::string incident_id(const std::string& alarm_id) {
        return tracker->context_of(*alarms.at(alarm_id)).incident_id;
    }
    [[nodiscard]] bool last_message_has(const std::string& text) const {
        return !network.seen.empty() && network.seen.back().body.find(text) != std::string::npos;
    }

    insight::InsightConfig insights;
    insight::Findings findings;
    std::vector<insight::Windows> examined;
    int64_t examination_cpu_ms = 0;
    int64_t cpu_ms = 0;
    std::optional<incident::Tracker> tracker;
    std::optional<incident::AnalysisScheduler> scheduler;

  private:
    incident::Tracker::Parts tracker_parts() {
        const auto stored = [this] {
            std::vector<incident::AlarmPtr> out;
            for (const auto& [id, alarm] : alarms)
                out.push_back(alarm);
            return out;
        };
        const auto describe = [](const model::Alarm& alarm) {
            const model::EntityIdentity identity = model::identify_pairs(alarm.labels);
            return incident::AlarmDescription{alarm.name, identity.entities(), std::string(identity.environment())};
        };
        const auto neighbors = [this](const std::string&, const model::EntityRef& subject) {
            std::vector<incident::Neighbor> out;
            for (const insight::Call& call : findings.calls)
                if (call.caller == subject || call.callee == subject)
                    out.push_back({call.caller == subject ? call.callee : call.caller, "calls"});
            return out;
        };
        return {clock, insights, stored, describe, neighbors, [](const std::string&) {}};
    }
};

}  // namespace belfry::tests
