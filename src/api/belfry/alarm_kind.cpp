#include "api/belfry/alarm_kind.h"

#include "alarm/desk/definitions.h"
#include "alarm/desk/ready_made.h"
#include "alarm/rules/indicators.h"
#include "alarm/rules/split.h"
#include "api/belfry/alarm_json.h"
#include "api/belfry/anomaly_alarm.h"
#include "api/belfry/kinds.h"
#include "catalog/alarm_log.h"
#include "resource/adapter.h"
#include "resource/ownership.h"

#include <algorithm>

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
         .help = "Required with an expression. It cannot be changed.",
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

/// There is no default language: `up < 1` is valid in both PromQL and Monasca, with different meanings.
Status check_declared_expression(const JsonView& spec) {
    if (spec.string_or("expression", "").empty()) return {};
    if (!spec.string_or("indicator", "").empty())
        return make_error(Code::invalid, "expression cannot be combined with indicator; remove one of them");
    if (!spec.has("language"))
        return make_error(Code::invalid, "language is required with an expression: promql, logql or monasca");
    return {};
}

Status build_alarm(const alarm::Definitions& definitions,
                   catalog::AlarmDefinition definition,
                   alarm::ChangeRules rules,
                   bool has_built_ins,
                   resource::Draft& draft) {
    definition.id = draft.document.id;
    definition.tenant = draft.document.tenant;
    TRY(definitions.check(definition, draft.catalog));
    if (draft.before != nullptr) {
        const catalog::AlarmDefinition before = TRY(catalog::read_alarm_definition(*draft.before));
        TRY(definitions.prepare_update(definition, before, rules));
    } else if (has_built_ins && definition.language == catalog::AlarmLanguage::promql) {
        // A file can override a built-in alarm before the server has created it.
        const std::span<const alarm::ReadyMade> built_ins = alarm::ready_made();
        definition.ready_made =
            std::ranges::find(built_ins, definition.name, &alarm::ReadyMade::name) != built_ins.end();
    }
    draft.document = catalog::to_document(definition);
    return {};
}

/// Removing an override from the files must not remove the built-in alarm.
Status restore_built_in_alarm(resource::Draft& draft) {
    if (!resource::OwnerRecord::find(draft.catalog, *draft.before)) return {};
    const catalog::AlarmDefinition removed = TRY(catalog::read_alarm_definition(*draft.before));
    const alarm::ReadyMade* entry = alarm::find_ready_made(removed);
    if (entry == nullptr) return {};
    catalog::AlarmDefinition original = alarm::to_definition(*entry);
    original.id = catalog::random_uuid();
    original.tenant = removed.tenant;
    catalog::Document document = catalog::to_document(original);
    document.updated_by = "belfry";
    draft.related.emplace_back(std::move(document));
    draft.warnings.push_back("the built-in alarm '" + removed.name + "' is restored with its defaults");
    return {};
}

}  // namespace

resource::Kind alarm_kind(alarm::Definitions& definitions, bool has_built_ins) {
    resource::Kind kind{.name = "alarm",
                        .help = "An alarm definition.",
                        .stored_as = catalog::ALARM_DEFINITION,
                        .write = "alarms.write",
                        .fields = alarm_fields(),
                        .show = show_alarm};
    kind.build = [&definitions, has_built_ins](resource::Draft& draft) -> Status {
        if (draft.is_declared) TRY(check_declared_expression(draft.spec));
        catalog::AlarmDefinition definition = TRY(read_definition(draft.spec));
        return build_alarm(definitions, std::move(definition), alarm::ChangeRules::free, has_built_ins, draft);
    };
    kind.remove = [has_built_ins](resource::Draft& draft) {
        if (draft.catalog.document(catalog::ANOMALY_MONITOR, draft.before->id, draft.before->tenant) != nullptr)
            draft.related.emplace_back(
                catalog::RemoveDocument{std::string(catalog::ANOMALY_MONITOR), draft.before->id});
        return has_built_ins ? restore_built_in_alarm(draft) : Status();
    };
    kind.after_commit = [&definitions](std::span<const resource::Edit> edits, std::string_view by) -> Status {
        for (const resource::Edit& edit : edits)
            if (!edit.after) TRY(definitions.desk().remove_of_definition(edit.before->tenant, edit.before->id, by));
        return {};
    };
    // Every server creates its own built-in and burn-rate definitions. A user can also be named belfry.
    kind.is_listed = [](const catalog::Document& document, int64_t /*now_ms*/) {
        if (is_owned_by_monitor(document)) return false;
        if (document.updated_by != "belfry") return true;
        const JsonView json = resource::json_view(document.json);
        return !json.bool_or("ready_made", false) && !json.get("labels").has("slo");
    };
    return kind;
}

Result<alarm::Definitions::Ptr> save_alarm(catalog::Changes& changes,
                                           alarm::Definitions& definitions,
                                           const http::Identity& author,
                                           const catalog::AlarmDefinition& definition,
                                           alarm::ChangeRules rules) {
    resource::Kind kind = alarm_kind(definitions);
    kind.build = [&](resource::Draft& draft) { return build_alarm(definitions, definition, rules, false, draft); };
    const resource::SaveRequest request{.author = author, .id = definition.id};
    const catalog::Document saved = TRY(resource::save(changes, kind, request));
    return definitions.find(saved.tenant, saved.id);
}

}  // namespace belfry::api
