#include "alarm/desk/definitions.h"
#include "alarm/rules/indicators.h"
#include "alarm/rules/split.h"
#include "api/belfry/alarm_json.h"
#include "api/belfry/kinds.h"

namespace belfry::api {
namespace {

std::vector<resource::Field> alarm_fields() {
    using resource::Type;
    const auto actions = [](std::string_view name, std::string_view help) {
        return resource::Field{
            .name = name, .type = Type::strings, .help = help, .reference = "receiver", .stores_id = true};
    };
    return {
        {"description", Type::string, "Shown with the alarm."},
        {"indicator", Type::string, "A predefined condition, used instead of an expression."},
        {.name = "entity",
         .type = Type::object,
         .help = "What the indicator applies to. An empty field matches all.",
         .fields = {{"name", Type::string, "A service or host."},
                    {"namespace", Type::string, "The service's namespace."},
                    {"environment", Type::string, "The service's environment."}}},
        {"threshold", Type::number, "The indicator's threshold."},
        {.name = "language",
         .help = "The expression's language. It cannot be changed.",
         .fallback = R"("monasca")",
         .choices = {"monasca", "promql", "logql"}},
        {"expression", Type::string, "The condition on which the alarm fires."},
        {.name = "severity",
         .help = "For routing and display.",
         .fallback = R"("LOW")",
         .choices = {"LOW", "MEDIUM", "HIGH", "CRITICAL"}},
        {"match_by", Type::strings, "The dimensions that separate the alarms of a Monasca expression."},
        {"interval_ms", Type::duration, "The evaluation interval.", "60000"},
        {"for_ms", Type::duration, "How long the condition must hold before the alarm fires."},
        {"keep_firing_for_ms", Type::duration, "How long it keeps firing after the condition ends.", "0"},
        {.name = "no_data",
         .help = "The state when the query returns no series.",
         .choices = {"undetermined", "keep", "ok", "alarm"}},
        {"labels", Type::labels, "Added to its alarms."},
        {"annotations", Type::labels, "Templates, such as summary."},
        actions("alarm_actions", "Receivers to notify when it fires."),
        actions("ok_actions", "Receivers to notify when it resolves."),
        actions("undetermined_actions", "Receivers to notify when data is missing."),
        {"actions_enabled", Type::boolean, "Whether it notifies.", "true"},
    };
}

/// Omits what is derived from the indicator or the expression.
JsonView show_alarm(const catalog::Document& document) {
    const JsonView stored = resource::json_view(document.json);
    const alarm::Indicator* indicator = alarm::find_indicator(stored.string_or("indicator", ""));
    auto language = catalog::AlarmLanguage::monasca;
    for (const auto other : {catalog::AlarmLanguage::promql, catalog::AlarmLanguage::logql})
        if (stored.string_or("language", "") == catalog::to_string(other)) language = other;
    const catalog::NoData no_data = indicator != nullptr
                                        ? indicator->no_data
                                        : alarm::default_no_data(stored.string_or("expression", ""), language);
    resource::FieldEdits omitted;
    if (indicator != nullptr) omitted = {{"language", ""}, {"expression", ""}};
    if (stored.int_or("for_ms", 0) == (indicator != nullptr ? indicator->for_ms : 0))
        omitted.emplace_back("for_ms", "");
    if (stored.string_or("no_data", "") == catalog::to_string(no_data)) omitted.emplace_back("no_data", "");
    return resource::with_fields(stored, omitted);
}

Status build_alarm(const alarm::Definitions& definitions, resource::Draft& draft) {
    catalog::AlarmDefinition definition = TRY(read_definition(draft.spec));
    definition.id = draft.document.id;
    definition.tenant = draft.document.tenant;
    TRY(definitions.check(definition, draft.catalog));
    if (draft.before != nullptr) {
        const catalog::AlarmDefinition before = TRY(catalog::read_alarm_definition(*draft.before));
        TRY(definitions.prepare_update(definition, before, alarm::ChangeRules::free));
    }
    draft.document = catalog::to_document(definition);
    return {};
}

}  // namespace

resource::Kind alarm_kind(alarm::Definitions& definitions) {
    resource::Kind kind{.name = "alarm",
                        .help = "An alarm definition.",
                        .stored_as = catalog::ALARM_DEFINITION,
                        .write = "alarms.write",
                        .fields = alarm_fields(),
                        .show = show_alarm};
    kind.build = [&definitions](resource::Draft& draft) { return build_alarm(definitions, draft); };
    kind.after_commit = [&definitions](std::span<const resource::Edit> edits, std::string_view by) -> Status {
        for (const resource::Edit& edit : edits)
            if (!edit.after) TRY(definitions.desk().remove_of_definition(edit.before->tenant, edit.before->id, by));
        return {};
    };
    // Every server creates its own built-in and burn-rate definitions. A user can also be named belfry.
    kind.is_listed = [](const catalog::Document& document, int64_t /*now_ms*/) {
        if (document.updated_by != "belfry") return true;
        const JsonView json = resource::json_view(document.json);
        return !json.bool_or("ready_made", false) && !json.get("labels").has("slo");
    };
    return kind;
}

}  // namespace belfry::api
