#include "incident/incident.h"

#include "base/plural.h"

#include <algorithm>
#include <set>

namespace belfry::incident {
namespace {

constexpr size_t LISTED_ENTITIES_MAX = 10;

}  // namespace

Incident::Incident(std::vector<FiringPtr> firings) : firings_(std::move(firings)) {
    INVARIANT(!firings_.empty(), "an incident has an alarm");
    std::ranges::sort(firings_, {}, [](const FiringPtr& firing) {
        return std::tuple(firing->fired_ms, firing->id != firing->incident_id, std::string_view(firing->id));
    });
}

int64_t Incident::resolved_ms() const {
    if (std::ranges::any_of(firings_, &Firing::is_firing)) return 0;
    return (*std::ranges::max_element(firings_, {}, &Firing::resolved_ms))->resolved_ms;
}

size_t Incident::alarm_count() const {
    std::set<std::string_view> ids;
    for (const FiringPtr& firing : firings_)
        ids.insert(firing->alarm_id);
    return ids.size();
}

model::Severity Incident::severity() const {
    return (*std::ranges::max_element(firings_, {}, &Firing::severity))->severity;
}

std::string Incident::environment() const {
    for (const FiringPtr& firing : firings_)
        if (!firing->about.environment.empty()) return firing->about.environment;
    return "";
}

std::vector<model::EntityRef> Incident::entities() const {
    std::set<model::EntityRef> seen;
    std::vector<model::EntityRef> out;
    for (const FiringPtr& firing : firings_)
        if (const auto subject = firing->subject(); subject && seen.insert(*subject).second) out.push_back(*subject);
    return out;
}

const Firing& Incident::best_analyzed() const {
    return **std::ranges::max_element(firings_, {}, [this](const FiringPtr& firing) {
        // A host's later trouble, such as an outage, does not explain the alarm that began its incident.
        const Firing& first = *firings_.front();
        const bool is_later = firing->is_own_cause() && firing->subject() == first.subject() &&
                              firing->cause()->entity.type == model::EntityType::host &&
                              firing->onset_ms > first.onset_ms + ONSET_ERROR_MS;
        return std::tuple(!is_later, firing->cause() != nullptr ? firing->cause()->confidence : 0,
                          firing->analyses.empty() ? 0 : firing->analyses.back().at_ms);
    });
}

std::string Incident::title() const {
    const insight::Cause* likely = cause();
    const auto at_cause = std::ranges::find_if(firings_, [likely](const FiringPtr& firing) {
        return likely != nullptr && firing->subject() == likely->entity;
    });
    const Firing& lead = at_cause == firings_.end() ? *firings_.front() : **at_cause;
    std::string out = lead.name;
    if (const auto subject = lead.subject()) out += ": " + subject->display_name();
    if (const size_t others = alarm_count() - 1; others > 0) out += ", and " + plural(others, "related alarm");
    return out;
}

void write_incident_fields(JsonWriter& json, const Incident& incident, const insight::Cause* cause) {
    json.field("id", incident.id()).field("title", incident.title()).field("started_ms", incident.started_ms());
    json.field("severity", model::to_string(incident.severity())).field("alarms_total", incident.alarm_count());
    if (incident.is_open())
        json.field("status", "open").key("resolved_ms").null();
    else
        json.field("status", "resolved").field("resolved_ms", incident.resolved_ms());
    json.field("alarms_firing", std::ranges::count_if(incident.firings(), &Firing::is_firing));
    json.key("firing_alarm_ids").begin_array();
    for (const FiringPtr& firing : incident.firings())
        if (firing->is_firing()) json.string(firing->alarm_id);
    const std::vector<model::EntityRef> entities = incident.entities();
    json.end_array().field("entities_total", entities.size()).key("entities").begin_array();
    for (size_t i = 0; i < std::min(entities.size(), LISTED_ENTITIES_MAX); ++i)
        insight::write_entity(json, entities[i]);
    json.end_array().key("cause");
    if (cause != nullptr)
        insight::write_cause(json, *cause);
    else
        json.null();
}

std::string incident_json(const Incident& incident) {
    JsonWriter json;
    write_incident_fields(json.begin_object(), incident, incident.cause());
    return json.end_object().take();
}

}  // namespace belfry::incident
