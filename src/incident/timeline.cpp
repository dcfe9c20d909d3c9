#include "incident/timeline.h"

#include "base/plural.h"
#include "events/event_log.h"

#include <algorithm>
#include <map>
#include <set>

namespace belfry::incident {
namespace {

constexpr int64_t EVENTS_BEFORE_ONSET_MS = 1'800'000;
constexpr size_t TIMELINE_EVENTS_MAX = 200;

void add_transitions(const Firing& firing, std::vector<TimelineEntry>& out) {
    const std::string path = "/alarms/" + firing.alarm_id;
    const std::string alarm = firing.title();
    for (const CoveredAlarm& effect : firing.covered)
        out.push_back({effect.onset_ms, "affected", "Also affected: " + effect.title, "/alarms/" + effect.alarm_id});
    out.push_back({firing.fired_ms, "fired", firing.about.summary.empty() ? alarm : firing.about.summary, path});
    if (firing.acknowledged_ms != 0)
        out.push_back(
            {firing.acknowledged_ms, "acknowledged", firing.acknowledged_by + " acknowledged " + alarm, path});
    if (!firing.is_firing())
        out.push_back(
            {firing.resolved_ms, "resolved", alarm + (firing.is_deleted ? " was deleted" : " stopped firing"), path});
}

/// Each entity once, when it was first named.
void add_causes(const Incident& incident, std::vector<TimelineEntry>& out) {
    std::map<model::EntityRef, const Analysis*> first;
    for (const FiringPtr& firing : incident.firings())
        for (const Analysis& analysis : firing->analyses) {
            if (!analysis.cause) continue;
            const Analysis*& known = first[analysis.cause->entity];
            if (known == nullptr || analysis.at_ms < known->at_ms) known = &analysis;
        }
    for (const auto& [entity, analysis] : first)
        out.push_back({analysis->at_ms, "cause", analysis->cause->summary, entity.page_path()});
}

TimelineEntry event_entry(const events::Event& event) {
    if (event.entities.empty()) return {event.time_ms, "event", event.title, ""};
    const model::EntityRef& subject = event.entities.front();
    return {event.time_ms, "event", subject.display_name() + ": " + event.title, subject.page_path()};
}

}  // namespace

Result<std::vector<events::Event>> events_of(const Incident& incident,
                                             const query::LogSource& logs,
                                             query::Context& context) {
    std::map<std::string, std::set<model::EntityRef>> by_name;
    int64_t onset_ms = incident.started_ms();
    for (const FiringPtr& firing : incident.firings()) {
        onset_ms = std::min(onset_ms, firing->onset_ms);
        for (const model::EntityRef& entity : firing->about.entities)
            by_name[entity.name].insert(entity);
        if (const insight::Cause* cause = firing->cause()) by_name[cause->entity.name].insert(cause->entity);
    }
    const bool is_demo = incident.environment() == model::DEMO_ENVIRONMENT;
    const auto is_related = [&](const events::Event& event) {
        for (const model::EntityRef& named : event.entities)
            for (const model::EntityRef& entity : by_name[named.name])
                if (events::EntityFilter::of(entity).matches(event)) return true;
        return event.entities.empty() && !is_demo;
    };
    std::vector<events::Event> out;
    const events::EventLogQuery selection{
        .tenant = incident.tenant(),
        .range = {onset_ms - EVENTS_BEFORE_ONSET_MS, incident.is_open() ? INT64_MAX : incident.resolved_ms() + 1}};
    const auto visit = [&](events::Event event) {
        if (is_related(event)) out.push_back(std::move(event));
        return true;
    };
    TRY(events::scan_events(logs, context, selection, visit));
    std::ranges::reverse(out);
    return out;
}

std::vector<TimelineEntry> timeline_of(const Incident& incident, const std::vector<events::Event>& changes) {
    std::vector<TimelineEntry> out;
    for (size_t i = 0; i < std::min(changes.size(), TIMELINE_EVENTS_MAX); ++i)
        out.push_back(event_entry(changes[i]));
    if (changes.size() > TIMELINE_EVENTS_MAX)
        out.push_back({changes[TIMELINE_EVENTS_MAX].time_ms, "event",
                       "Not listed: " + plural(changes.size() - TIMELINE_EVENTS_MAX, "later event"), ""});
    for (const FiringPtr& firing : incident.firings())
        add_transitions(*firing, out);
    add_causes(incident, out);
    std::ranges::stable_sort(out, {}, &TimelineEntry::at_ms);
    return out;
}

}  // namespace belfry::incident
