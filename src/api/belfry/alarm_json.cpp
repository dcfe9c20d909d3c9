#include "api/belfry/alarm_json.h"

#include "alarm/rules/indicators.h"
#include "alarm/rules/split.h"
#include "api/belfry/alarm_entity.h"
#include "api/belfry/alarm_words.h"
#include "base/number.h"
#include "catalog/document_json.h"
#include "codec/alarm_record.h"
#include "notify/alarm_labels.h"
#include "notify/notice.h"

namespace belfry::api {
namespace {

using catalog::AlarmDefinition;
using model::Alarm;

Result<std::string> text_member(const JsonView& json, std::string_view name) {
    const JsonView member = json.get(name);
    if (member.is_null()) return std::string();
    if (auto text = member.as_string()) return std::move(*text);
    return make_error(Code::invalid, "{} must be a string", name);
}

Result<std::vector<std::string>> texts_member(const JsonView& json, std::string_view name) {
    const JsonView member = json.get(name);
    std::vector<std::string> out;
    if (member.is_null()) return out;
    if (!member.is_array()) return make_error(Code::invalid, "{} must be a list of strings", name);
    for (size_t i = 0; i < member.size(); ++i) {
        auto text = member.at(i).as_string();
        if (!text) return make_error(Code::invalid, "{} must be a list of strings", name);
        out.push_back(std::move(*text));
    }
    return out;
}

Result<model::Dimensions> pairs_member(const JsonView& json, std::string_view name) {
    const JsonView member = json.get(name);
    if (member.is_null()) return model::Dimensions();
    model::Dimensions out = codec::read_dimensions(member);
    if (!member.is_object() || out.size() != member.size())
        return make_error(Code::invalid, "{} must be an object of strings", name);
    return out;
}

Result<int64_t> length_member(const JsonView& json, std::string_view name, int64_t fallback) {
    const JsonView member = json.get(name);
    if (member.is_null()) return fallback;
    if (const auto number = member.as_int()) return *number;
    return make_error(Code::invalid, "{} must be a number of milliseconds", name);
}

void write_alarm_entity(JsonWriter& json, const AlarmApiParts& parts, const Alarm& alarm) {
    const auto write = [&](const model::EntityRef& entity) {
        json.begin_object().field("type", model::to_string(entity.type)).field("name", entity.name);
        json.field("namespace", entity.name_space).field("environment", entity.environment).end_object();
    };
    const std::vector<model::EntityRef> entities = AlarmEntities(parts).of(alarm).entities;
    json.key("entity");
    if (entities.empty())
        json.null();
    else
        write(entities.front());
    json.key("entities").begin_array();
    for (const model::EntityRef& entity : entities)
        write(entity);
    json.end_array();
}

void write_alarm_cause(JsonWriter& json, const AlarmView& view) {
    json.key("covered_by");
    const auto cause = view.pending ? view.parts->store.find(view.alarm.tenant, view.pending->covered_by) : nullptr;
    if (!cause) {
        json.null();
        return;
    }
    json.begin_object().field("id", cause->id).field("name", cause->name);
    write_alarm_entity(json, *view.parts, *cause);
    json.end_object();
}

}  // namespace

SilencesNow::SilencesNow(const catalog::Catalog& catalog, std::string_view tenant, int64_t now_ms) {
    for (const auto documents = catalog.snapshot()->documents(catalog::SILENCE);
         const auto& [id, document] : *documents) {
        if (document->tenant != tenant) continue;
        auto silence = catalog::read_silence(*document);
        if (!silence.ok() || silence->starts_ms > now_ms || silence->ends_ms <= now_ms) continue;
        if (const std::string_view muted = alarm::muted_alarm(*silence); !muted.empty()) {
            int64_t& until_ms = mutes_[std::string(muted)];
            until_ms = std::max(until_ms, silence->ends_ms);
        } else {
            silences_.push_back(std::move(*silence));
        }
    }
}

std::optional<int64_t> SilencesNow::muted_until(const Alarm& alarm) const {
    const auto found = mutes_.find(alarm.id);
    return found == mutes_.end() ? std::nullopt : std::optional(found->second);
}

std::vector<std::string> SilencesNow::silenced_by(const Alarm& alarm) const {
    std::vector<std::string> out;
    if (silences_.empty()) return out;
    const notify::AlarmNames names(alarm);
    for (const catalog::Silence& silence : silences_)
        if (names.match(silence.matchers, silence.older_names)) out.push_back(silence.id);
    return out;
}

std::string_view firing_summary(const Alarm& alarm) {
    if (alarm.state != model::AlarmState::alarm) return "";
    const std::string_view summary = notify::value_of(alarm.annotations, "summary");
    // The threshold engine does not expand templates.
    const bool is_template =
        alarm.source == model::AlarmSource::threshold && summary.find("{{") != std::string_view::npos;
    return is_template ? "" : summary;
}

void write_alarm_view(JsonWriter& json, const AlarmView& view) {
    Alarm a = view.alarm;
    const bool is_firing = a.state == model::AlarmState::alarm;
    if (is_firing && view.parts != nullptr && view.parts->refresh_texts) view.parts->refresh_texts(a);
    json.begin_object().field("id", a.id).field("source", model::to_string(a.source));
    json.field("definition_id", a.definition_id).field("name", a.name).field("description", a.description);
    json.field("severity", model::to_string(a.severity));
    catalog::write_pairs(json, "labels", a.labels);
    catalog::write_pairs(json, "annotations", a.annotations);
    json.field("state", model::to_string(a.state)).field("reason", a.reason).key("value");
    if (view.value)
        json.number(*view.value);
    else if (a.value)
        json.number(*a.value);
    else
        json.null();
    json.field("since_ms", a.state_updated_ms).field("created_ms", a.created_ms).field("updated_ms", a.updated_ms);
    json.field("actions_enabled", a.actions_enabled).field("lifecycle_state", a.lifecycle_state).field("link", a.link);
    json.field("summary", firing_summary(a));
    if (view.parts != nullptr) {
        write_alarm_entity(json, *view.parts, a);
        write_alarm_cause(json, view);
    }
    json.key("pending");
    if (view.pending)
        json.begin_object()
            .field("since_ms", view.pending->since_ms)
            .field("until_ms", view.pending->until_ms)
            .end_object();
    else
        json.null();
    json.key("acknowledged");
    if (const model::Acknowledgement* ack = alarm::acknowledgement(a, view.now_ms)) {
        json.begin_object().field("by", ack->by).field("reason", ack->reason).field("at_ms", ack->at_ms);
        json.key("until_ms");
        if (ack->until_ms != 0)
            json.integer(ack->until_ms);
        else
            json.null();
        json.end_object();
    } else {
        json.null();
    }
    json.key("muted_until_ms");
    if (const auto until_ms = view.silences.muted_until(a))
        json.integer(*until_ms);
    else
        json.null();
    catalog::write_texts(json, "silenced_by", view.silences.silenced_by(a));
    json.end_object();
}

void write_counts(JsonWriter& json, const StateCounts& counts) {
    json.begin_object();
    for (const auto state : {model::AlarmState::alarm, model::AlarmState::undetermined, model::AlarmState::ok})
        json.field(model::to_string(state), counts[static_cast<size_t>(state)]);
    json.end_object();
}

void write_definition(JsonWriter& json,
                      const AlarmDefinition& d,
                      const StateCounts& counts,
                      const alarm::ParsedDefinition* parsed,
                      std::string_view last_error) {
    json.begin_object().field("id", d.id).field("name", d.name).field("description", d.description);
    json.field("language", catalog::to_string(d.language)).field("expression", d.expression);
    json.field("severity", model::to_string(d.severity));
    catalog::write_texts(json, "match_by", d.match_by);
    catalog::write_texts(json, "alarm_actions", d.alarm_actions);
    catalog::write_texts(json, "ok_actions", d.ok_actions);
    catalog::write_texts(json, "undetermined_actions", d.undetermined_actions);
    json.field("actions_enabled", d.actions_enabled).field("interval_ms", d.interval_ms).field("for_ms", d.for_ms);
    json.field("keep_firing_for_ms", d.keep_firing_for_ms).field("no_data", catalog::to_string(d.no_data));
    catalog::write_pairs(json, "labels", d.labels);
    catalog::write_pairs(json, "annotations", d.annotations);
    json.field("ready_made", d.ready_made).field("created_ms", d.created_ms).field("updated_ms", d.updated_ms);
    catalog::write_indicator(json, d);
    if (!d.indicator.empty()) json.field("condition", alarm::condition_in_words(d));
    if (!last_error.empty()) json.field("last_error", last_error);
    json.key("alarms");
    write_counts(json, counts);
    json.key("parts");
    if (parsed)
        write_parts(json, d, *parsed);
    else
        json.null();
    json.end_object();
}

Result<AlarmDefinition> read_definition(const JsonView& json) {
    if (!json.is_object()) return make_error(Code::invalid, "an alarm definition must be an object");
    AlarmDefinition d;
    d.name = TRY(text_member(json, "name"));
    d.description = TRY(text_member(json, "description"));
    d.expression = TRY(text_member(json, "expression"));
    const std::string language = TRY(text_member(json, "language"));
    if (language == "promql") {
        d.language = catalog::AlarmLanguage::promql;
    } else if (language == "logql") {
        d.language = catalog::AlarmLanguage::logql;
    } else if (!language.empty() && language != "monasca") {
        return make_error(Code::invalid, "language must be monasca, promql or logql, not {}", language);
    }
    if (const std::string severity = TRY(text_member(json, "severity")); !severity.empty()) {
        const auto parsed = model::parse_severity(severity);
        if (!parsed)
            return make_error(Code::invalid, "severity must be LOW, MEDIUM, HIGH or CRITICAL, not {}", severity);
        d.severity = *parsed;
    }
    TRY(catalog::read_indicator(json, d));
    TRY(alarm::apply_indicator(d));
    const alarm::Indicator* indicator = alarm::find_indicator(d.indicator);
    d.no_data = indicator != nullptr ? indicator->no_data : alarm::default_no_data(d.expression, d.language);
    if (const std::string policy = TRY(text_member(json, "no_data")); !policy.empty()) {
        bool known = false;
        for (const auto value :
             {catalog::NoData::undetermined, catalog::NoData::keep, catalog::NoData::ok, catalog::NoData::alarm}) {
            if (catalog::to_string(value) != policy) continue;
            d.no_data = value;
            known = true;
        }
        if (!known) return make_error(Code::invalid, "no_data must be undetermined, keep, ok or alarm, not {}", policy);
    }
    d.match_by = TRY(texts_member(json, "match_by"));
    d.alarm_actions = TRY(texts_member(json, "alarm_actions"));
    d.ok_actions = TRY(texts_member(json, "ok_actions"));
    d.undetermined_actions = TRY(texts_member(json, "undetermined_actions"));
    const JsonView enabled = json.get("actions_enabled");
    if (!enabled.is_null() && !enabled.is_bool())
        return make_error(Code::invalid, "actions_enabled must be true or false");
    d.actions_enabled = enabled.as_bool().value_or(true);
    d.interval_ms = TRY(length_member(json, "interval_ms", d.interval_ms));
    d.for_ms = TRY(length_member(json, "for_ms", indicator != nullptr ? indicator->for_ms : 0));
    d.keep_firing_for_ms = TRY(length_member(json, "keep_firing_for_ms", 0));
    d.labels = TRY(pairs_member(json, "labels"));
    d.annotations = TRY(pairs_member(json, "annotations"));
    return d;
}

void write_segment(JsonWriter& json, int64_t from_ms, int64_t to_ms, model::AlarmState state, std::string_view reason) {
    json.begin_array().integer(from_ms).integer(to_ms).string(model::to_string(state)).string(reason).end_array();
}

std::string path_id(const http::Request& request) {
    const auto id = request.path_params.find("id");
    return id == request.path_params.end() ? "" : id->second;
}

Result<int64_t> number_param(const http::Request& request, std::string_view name, int64_t fallback) {
    const auto text = request.query.get(name);
    if (!text || text->empty()) return fallback;
    const auto number = parse_int(*text);
    if (!number || *number < 0)
        return make_error(Code::invalid, "{} must be a non-negative integer, not {}", name, *text);
    return *number;
}

}  // namespace belfry::api
