#include "incident/firing.h"

#include "base/json.h"
#include "events/event.h"

namespace belfry::incident {
namespace {

void encode_analysis(JsonWriter& json, const Analysis& analysis) {
    json.begin_object().field("at_ms", analysis.at_ms).field("report_id", analysis.report_id);
    json.field("start_ms", analysis.start_ms).field("end_ms", analysis.end_ms);
    if (analysis.cause) insight::write_cause(json.key("cause"), *analysis.cause);
    json.end_object();
}

Analysis decode_analysis(const JsonView& json) {
    Analysis out{.at_ms = json.int_or("at_ms", 0),
                 .start_ms = json.int_or("start_ms", 0),
                 .end_ms = json.int_or("end_ms", 0),
                 .report_id = json.string_or("report_id", "")};
    if (json.has("cause")) out.cause = insight::read_cause(json.get("cause"));
    return out;
}

}  // namespace

std::optional<model::EntityRef> Firing::subject() const {
    if (about.entities.empty()) return std::nullopt;
    return about.entities.front();
}

std::string Firing::title() const {
    return fmt::format("\"{}\"{}", name, about.entities.empty() ? "" : " on " + about.entities.front().display_name());
}

const insight::Cause* Firing::cause() const {
    return analyses.empty() || !analyses.back().cause ? nullptr : &*analyses.back().cause;
}

std::string encode_firing(const Firing& firing) {
    JsonWriter json;
    json.begin_object().field("id", firing.id).field("incident_id", firing.incident_id).field("tenant", firing.tenant);
    json.field("alarm_id", firing.alarm_id).field("name", firing.name).field("relation", firing.relation);
    json.field("severity", model::to_string(firing.severity)).field("summary", firing.about.summary);
    json.field("environment", firing.about.environment).field("onset_ms", firing.onset_ms);
    json.field("fired_ms", firing.fired_ms)
        .field("resolved_ms", firing.resolved_ms)
        .field("deleted", firing.is_deleted);
    json.field("acknowledged_ms", firing.acknowledged_ms).field("acknowledged_by", firing.acknowledged_by);
    json.key("entities").begin_array();
    for (const model::EntityRef& entity : firing.about.entities)
        events::write_entity_ref(json, entity);
    json.end_array().key("analyses").begin_array();
    for (const Analysis& analysis : firing.analyses)
        encode_analysis(json, analysis);
    json.end_array().key("covered").begin_array();
    for (const CoveredAlarm& alarm : firing.covered) {
        json.begin_object().field("alarm_id", alarm.alarm_id).field("title", alarm.title);
        json.field("onset_ms", alarm.onset_ms).end_object();
    }
    return json.end_array().end_object().take();
}

Result<Firing> decode_firing(std::string_view text) {
    const JsonView json = TRY(JsonView::parse(text));
    Firing out{.id = json.string_or("id", ""),
               .incident_id = json.string_or("incident_id", ""),
               .tenant = json.string_or("tenant", ""),
               .alarm_id = json.string_or("alarm_id", ""),
               .name = json.string_or("name", ""),
               .severity = model::parse_severity(json.string_or("severity", "")).value_or(model::Severity::low),
               .about = {.summary = json.string_or("summary", ""), .environment = json.string_or("environment", "")},
               .relation = json.string_or("relation", ""),
               .onset_ms = json.int_or("onset_ms", 0),
               .fired_ms = json.int_or("fired_ms", 0),
               .resolved_ms = json.int_or("resolved_ms", 0),
               .is_deleted = json.bool_or("deleted", false),
               .acknowledged_ms = json.int_or("acknowledged_ms", 0),
               .acknowledged_by = json.string_or("acknowledged_by", "")};
    if (out.id.empty() || out.incident_id.empty()) return make_error(Code::corrupt, "the record has no ID");
    const JsonView entities = json.get("entities"), analyses = json.get("analyses");
    for (size_t i = 0; i < entities.size(); ++i)
        out.about.entities.push_back(events::read_entity_ref(entities.at(i)));
    for (size_t i = 0; i < analyses.size(); ++i)
        out.analyses.push_back(decode_analysis(analyses.at(i)));
    for (size_t i = 0; i < json.get("covered").size(); ++i) {
        const JsonView alarm = json.get("covered").at(i);
        out.covered.push_back(
            {alarm.string_or("alarm_id", ""), alarm.string_or("title", ""), alarm.int_or("onset_ms", 0)});
    }
    return out;
}

}  // namespace belfry::incident
