#include "catalog/alarm_definition.h"

#include "base/json.h"
#include "catalog/document_json.h"

#include <array>

namespace belfry::catalog {
namespace {

constexpr std::array<std::string_view, 3> LANGUAGES = {"monasca", "promql", "logql"};
constexpr std::array<std::string_view, 4> POLICIES = {"undetermined", "keep", "ok", "alarm"};

}  // namespace

std::string_view to_string(AlarmLanguage language) {
    return LANGUAGES[static_cast<size_t>(language)];
}
std::string_view to_string(NoData policy) {
    return POLICIES[static_cast<size_t>(policy)];
}

void write_indicator(JsonWriter& json, const AlarmDefinition& d) {
    if (d.indicator.empty()) return;
    json.field("indicator", d.indicator).key("entity").begin_object().field("name", d.entity.name);
    json.field("namespace", d.entity.name_space).field("environment", d.entity.environment).end_object();
    if (d.threshold) json.field("threshold", *d.threshold);
}

Status read_indicator(const JsonView& json, AlarmDefinition& d) {
    d.indicator = json.string_or("indicator", "");
    if (d.indicator.empty()) return {};
    const JsonView entity = json.get("entity");
    if (!entity.is_null() && !entity.is_object())
        return make_error(Code::invalid, "entity must be an object with name, namespace and environment");
    for (const auto& [name, field] : {std::pair("name", &d.entity.name), std::pair("namespace", &d.entity.name_space),
                                      std::pair("environment", &d.entity.environment)}) {
        const JsonView value = entity.get(name);
        if (!value.is_null() && !value.is_string())
            return make_error(Code::invalid, "entity.{} must be a string", name);
        *field = value.as_string().value_or("");
    }
    d.threshold = json.get("threshold").as_double();
    if (!d.threshold && !json.get("threshold").is_null())
        return make_error(Code::invalid, "threshold must be a number");
    return {};
}

Document to_document(const AlarmDefinition& d) {
    JsonWriter json;
    json.begin_object().field("description", d.description).field("language", to_string(d.language));
    json.field("expression", d.expression).field("severity", to_string(d.severity));
    write_texts(json, "match_by", d.match_by);
    write_texts(json, "alarm_actions", d.alarm_actions);
    write_texts(json, "ok_actions", d.ok_actions);
    write_texts(json, "undetermined_actions", d.undetermined_actions);
    json.field("actions_enabled", d.actions_enabled).field("interval_ms", d.interval_ms).field("for_ms", d.for_ms);
    json.field("keep_firing_for_ms", d.keep_firing_for_ms).field("no_data", to_string(d.no_data));
    write_pairs(json, "labels", d.labels);
    write_pairs(json, "annotations", d.annotations);
    if (d.earlier_start_ms != 0) json.field("earlier_start_ms", d.earlier_start_ms);
    write_indicator(json, d);
    json.field("ready_made", d.ready_made).end_object();
    return {.kind = std::string(ALARM_DEFINITION),
            .id = d.id,
            .tenant = d.tenant,
            .name = d.name,
            .json = json.take(),
            .created_ms = d.created_ms,
            .updated_ms = d.updated_ms};
}

Result<AlarmDefinition> read_alarm_definition(const Document& document) {
    const JsonView json = TRY(JsonView::parse(document.json).context("alarm definition {}", document.id));
    AlarmDefinition out{.id = document.id,
                        .tenant = document.tenant,
                        .name = document.name,
                        .description = json.string_or("description", ""),
                        .expression = json.string_or("expression", "")};
    const auto language = index_of(LANGUAGES, json.string_or("language", "monasca"));
    const bool counts_lines = language == static_cast<size_t>(AlarmLanguage::logql);  // none is 0, which is a value
    const auto policy = index_of(POLICIES, json.string_or("no_data", counts_lines ? "ok" : "undetermined"));
    const auto severity = model::parse_severity(json.string_or("severity", "LOW"));
    if (!language || !policy || !severity || out.expression.empty())
        return make_error(Code::corrupt, "alarm definition {}: a field is missing or invalid", document.id);
    out.language = static_cast<AlarmLanguage>(*language);
    out.no_data = static_cast<NoData>(*policy);
    out.severity = *severity;
    out.match_by = read_texts(json.get("match_by"));
    out.alarm_actions = read_texts(json.get("alarm_actions"));
    out.ok_actions = read_texts(json.get("ok_actions"));
    out.undetermined_actions = read_texts(json.get("undetermined_actions"));
    out.actions_enabled = json.bool_or("actions_enabled", true);
    out.interval_ms = json.int_or("interval_ms", out.interval_ms);
    out.for_ms = json.int_or("for_ms", 0);
    out.keep_firing_for_ms = json.int_or("keep_firing_for_ms", 0);
    out.labels = read_pairs(json.get("labels"));
    out.annotations = read_pairs(json.get("annotations"));
    out.ready_made = json.bool_or("ready_made", false);
    out.earlier_start_ms = json.int_or("earlier_start_ms", 0);
    TRY(read_indicator(json, out));
    out.created_ms = document.created_ms;
    out.updated_ms = document.updated_ms;
    return out;
}

}  // namespace belfry::catalog
