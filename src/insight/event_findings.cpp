// Collects deployments, restarts, new exceptions and other events shortly before and during the incident.

#include "base/time.h"
#include "events/definition_changes.h"
#include "events/event_log.h"
#include "insight/collector.h"

#include <algorithm>
#include <cmath>
#include <map>

namespace belfry::insight {
namespace {

constexpr int64_t EVENT_LOOKBACK_MS = 3'600'000;
constexpr int64_t EVENT_LEAD_MS = 120'000;  // so long before the incident, an event still counts in full
constexpr double EVENT_STRENGTH_MIN = 0.05;

struct EventRole {
    FindingKind kind = FindingKind::change;
    double weight = 1;
    double half_life_ms = 120'000;
};

EventRole role_of_event(events::EventKind kind) {
    using enum events::EventKind;
    constexpr double lasting_ms = 900'000;  // a rollout takes time, and so does a leak
    switch (kind) {
        case deployment:
        case config: return {FindingKind::change, 1, lasting_ms};
        case custom: return {FindingKind::change, 0.9, lasting_ms};
        case rollback: return {FindingKind::change, 0.6, lasting_ms};  // usually the remedy
        case reboot:
        case oom_kill: return {FindingKind::crash, 0.85};
        case restart: return {FindingKind::crash, 0.4};
        case kubernetes:
        case warning:
        case exception:
        case regression: return {FindingKind::error_logs, 0.3};  // it may have occurred only once
    }
    return {};
}

/// The events of one kind on one entity.
struct EventHistory {
    events::Event closest;  // to the start of the incident
    int incident_count = 0;
    int baseline_count = 0;

    void add(const events::Event& event, const Windows& windows) {
        const auto distance = [&](const events::Event& one) {
            return std::pair(one.time_ms < windows.start_ms - EVENT_LEAD_MS, std::abs(one.time_ms - windows.start_ms));
        };
        if (distance(event) < distance(closest)) closest = event;
        if (event.time_ms >= windows.start_ms - EVENT_LEAD_MS)
            ++incident_count;
        else if (event.time_ms >= windows.baseline_start_ms && event.time_ms < windows.baseline_end_ms)
            ++baseline_count;
    }

    [[nodiscard]] double strength(const Windows& windows) const {
        const EventRole role = role_of_event(closest.kind);
        const auto age_ms =
            static_cast<double>(std::max<int64_t>(windows.start_ms - EVENT_LEAD_MS - closest.time_ms, 0));
        const double single = role.weight * std::exp2(-age_ms / role.half_life_ms);
        if (role.kind != FindingKind::crash || incident_count == 0) return single;
        // A crash loop counts more, unless the baseline had it too.
        constexpr int loop_crashes = 3;
        return (1 - std::pow(1 - single, std::min(incident_count, loop_crashes))) * incident_count /
               (incident_count + baseline_count);
    }
};

/// In the server's time zone, like the rest of a notification: "08:21 UTC+2".
std::string event_time_of_day(const events::Event& event) {
    const DateTime at = date_time_at(event.time_ms, {.machine = true});
    const double offset_hours = static_cast<double>(to_ms(at) - event.time_ms) / 3'600'000;
    return fmt::format("{:02}:{:02} UTC{}", at.hour, at.minute,
                       offset_hours == 0 ? "" : fmt::format("{:+g}", offset_hours));
}

std::string describe_events(const model::EntityRef& subject, const EventHistory& history) {
    const events::Event& event = history.closest;
    const std::string at = event_time_of_day(event);
    if (event.kind == events::EventKind::deployment && !event.version.empty())
        return fmt::format("Version {} of {} was deployed at {}", event.version, subject.name, at);
    if (event.kind == events::EventKind::rollback && !event.version.empty())
        return fmt::format("{} was rolled back to version {} at {}", subject.name, event.version, at);
    if (event.kind == events::EventKind::reboot && event.author.empty())
        return fmt::format("Host {} rebooted at {}", subject.name, at);
    const bool repeats = role_of_event(event.kind).kind == FindingKind::crash && history.incident_count > 1;
    return fmt::format("{} {} {} at {}{}", event.title.substr(0, event.title.find_last_not_of('.') + 1),
                       subject.type == model::EntityType::host ? "on" : "in", subject.name, at,
                       repeats ? fmt::format(" ({} times in total)", history.incident_count) : "");
}

Evidence event_evidence(const model::EntityRef& subject, const events::Event& event, const Windows& windows) {
    std::string path =
        event.group.empty() ? subject.page_path() : subject.page_path("errors") + "&group=" + event.group;
    path += fmt::format("{}t={}..{}", path.find('?') == path.npos ? '?' : '&',
                        std::min(windows.baseline_start_ms, event.time_ms - EVENT_LEAD_MS), windows.end_ms);
    return {.language = "events",
            .query = fmt::format("type={} name={} kind={}", model::to_string(subject.type), subject.name,
                                 events::to_string(event.kind)),
            .path = std::move(path)};
}

/// A pipeline may not know the namespace or environment. Its event then concerns every service of that name.
std::vector<model::EntityRef> event_subjects(const entity::Graph& graph, const events::Event& event) {
    const model::EntityRef& named = event.entities.front();
    std::vector<model::EntityRef> out;
    for (const entity::Entity* known : graph.named(named.type, named.name))
        if (events::EntityFilter::of(known->ref).matches(event)) out.push_back(known->ref);
    if (out.empty()) out.push_back(named);
    return out;
}

}  // namespace

Status collect_events(const CollectorInput& input, const std::string& tenant, query::Context& context, Findings& out) {
    const Windows& windows = input.windows;
    std::map<std::pair<model::EntityRef, events::EventKind>, EventHistory> histories;
    EventHistory unattributed;
    const events::EventLogQuery wanted{.tenant = tenant,
                                       .range = {windows.start_ms - EVENT_LOOKBACK_MS, windows.end_ms + 1}};
    TRY(events::scan_events(input.sources.logs, context, wanted, [&](const events::Event& event) {
        if (event.entities.empty())
            unattributed.add(event, windows);
        else if (!events::is_definition_change(event))  // editing an alarm does not affect the service
            for (const model::EntityRef& subject : event_subjects(input.entities.graph, event))
                histories[{subject, event.kind}].add(event, windows);
        return true;
    }));
    for (const auto& [key, history] : histories) {
        const double strength = history.strength(windows);
        if (strength < EVENT_STRENGTH_MIN) continue;
        const FindingKind kind = role_of_event(key.second).kind;
        out.all.push_back({.kind = kind,
                           .entity = key.first,
                           .strength = strength,
                           .version = kind == FindingKind::change ? history.closest.version : "",
                           .onset_ms = history.closest.time_ms,
                           .summary = describe_events(key.first, history),
                           .evidence = {event_evidence(key.first, history.closest, windows)}});
    }
    if (unattributed.incident_count > 0)
        out.not_examined.push_back(
            {"events", fmt::format("Events that name no service or host are not ranked, such as \"{}\" at {}",
                                   unattributed.closest.title, event_time_of_day(unattributed.closest))});
    return {};
}

}  // namespace belfry::insight
