#include "insight/report.h"

#include <cmath>

namespace belfry::insight {
namespace {

constexpr std::pair<std::string_view, int64_t Windows::*> REPORT_TIMES[] = {
    {"start", &Windows::start_ms},
    {"end", &Windows::end_ms},
    {"baseline_start", &Windows::baseline_start_ms},
    {"baseline_end", &Windows::baseline_end_ms},
};

}  // namespace

void write_entity(JsonWriter& json, const model::EntityRef& entity) {
    json.begin_object().field("kind", model::to_string(entity.type)).field("name", entity.name);
    json.field("namespace", entity.name_space).field("environment", entity.environment);
    json.field("display_name", entity.display_name()).field("path", entity.page_path()).end_object();
}

void write_cause(JsonWriter& json, const Cause& cause) {
    write_entity(json.begin_object().key("entity"), cause.entity);
    if (cause.is_unconnected) json.field("unconnected", true);
    json.field("confidence", cause.confidence).field("summary", cause.summary).key("evidence").begin_array();
    for (const Evidence& evidence : cause.evidence) {
        json.begin_object().field("summary", evidence.summary).field("language", evidence.language);
        json.field("query", evidence.query).field("path", evidence.path).end_object();
    }
    json.end_array().end_object();
}

void write_report(JsonWriter& json, const Report& report) {
    json.begin_object();
    for (const auto& [name, member] : REPORT_TIMES)
        json.field(name, static_cast<double>(report.windows.*member) / 1000);
    if (report.scope) write_entity(json.key("scope"), *report.scope);
    json.key("causes").begin_array();
    for (const Cause& cause : report.causes)
        write_cause(json, cause);
    json.end_array().key("not_examined").begin_array();
    for (const Omission& omission : report.not_examined)
        json.begin_object().field("signal", omission.signal).field("reason", omission.reason).end_object();
    json.end_array().end_object();
}

model::EntityRef read_entity(const JsonView& json) {
    return {model::parse_entity_type(json.string_or("kind", "")).value_or(model::EntityType::service),
            json.string_or("name", ""), json.string_or("namespace", ""), json.string_or("environment", "")};
}

Cause read_cause(const JsonView& json) {
    Cause cause{read_entity(json.get("entity")), json.double_or("confidence", 0), json.string_or("summary", ""), {}};
    cause.is_unconnected = json.bool_or("unconnected", false);
    const JsonView evidence = json.get("evidence");
    for (size_t i = 0; i < evidence.size(); ++i) {
        const JsonView item = evidence.at(i);
        cause.evidence.push_back({item.string_or("summary", ""), item.string_or("language", ""),
                                  item.string_or("query", ""), item.string_or("path", "")});
    }
    return cause;
}

Report read_report(const JsonView& json) {
    Report report;
    for (const auto& [name, member] : REPORT_TIMES)
        report.windows.*member = std::llround(json.double_or(name, 0) * 1000);
    if (json.get("scope").is_object()) report.scope = read_entity(json.get("scope"));
    const JsonView causes = json.get("causes");
    for (size_t i = 0; i < causes.size(); ++i)
        report.causes.push_back(read_cause(causes.at(i)));
    const JsonView omissions = json.get("not_examined");
    for (size_t i = 0; i < omissions.size(); ++i)
        report.not_examined.push_back(
            {omissions.at(i).string_or("signal", ""), omissions.at(i).string_or("reason", "")});
    return report;
}

}  // namespace belfry::insight
