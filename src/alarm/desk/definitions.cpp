#include "alarm/desk/definitions.h"

#include "alarm/rules/alert_text.h"
#include "alarm/rules/query_run.h"
#include "alarm/threshold/check.h"
#include "alarm/threshold/parser.h"
#include "alarm/threshold/shard_input.h"
#include "base/log.h"
#include "base/utf8.h"

#include <set>

namespace belfry::alarm {
namespace {

constexpr int64_t INTERVAL_MS_MIN = 1'000;
constexpr int64_t INTERVAL_MS_MAX = 86'400'000;
constexpr int64_t FOR_MS_MAX = 365LL * 86'400'000;

using catalog::AlarmDefinition;
using catalog::AlarmLanguage;

Status check_text(std::string_view text, size_t characters_min, size_t characters_max, std::string_view what) {
    if (!is_utf8(text)) return make_error(Code::invalid, "{} is not UTF-8", what);
    const auto characters =
        static_cast<size_t>(std::count_if(text.begin(), text.end(), [](char c) { return (c & 0xC0) != 0x80; }));
    if (characters < characters_min) return make_error(Code::invalid, "{} must not be empty", what);
    if (characters > characters_max)
        return make_error(Code::invalid, "{} is longer than {} characters", what, characters_max);
    return {};
}

/// Names of dimensions, in Monasca's sense.
Status check_match_by(const std::vector<std::string>& match_by) {
    std::set<std::string_view> seen;
    for (const std::string& name : match_by) {
        TRY(check_text(name, 1, DEFINITION_NAME_CHARACTERS_MAX, "a match_by entry"));
        if (name.starts_with('_') || name.find_first_of("<>={},\"\\;&") != std::string::npos)
            return make_error(Code::invalid, "match_by contains {}, which is not a valid dimension name", name);
        if (!seen.insert(name).second) return make_error(Code::invalid, "match_by lists {} twice", name);
    }
    return {};
}

bool is_label_name(std::string_view name) {
    if (name.empty() || (name[0] >= '0' && name[0] <= '9')) return false;
    return std::all_of(name.begin(), name.end(), [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
    });
}

/// Labels and annotations: their values are templates.
Status check_pairs(const model::Dimensions& pairs, std::string_view what) {
    for (const auto& [name, text] : pairs) {
        if (!is_label_name(name))
            return make_error(Code::invalid, "{} is not a valid {} name: use letters, digits and _", name, what);
        if (!is_utf8(text)) return make_error(Code::invalid, "{} {} is not UTF-8", what, name);
        TRY(parse_alert_text(text).context("invalid template in {} {}", what, name));
    }
    return {};
}

uint64_t bytes_of(const AlarmDefinition& d) {
    uint64_t bytes = d.name.size() + d.description.size() + d.expression.size();
    for (const auto* texts : {&d.match_by, &d.alarm_actions, &d.ok_actions, &d.undetermined_actions}) {
        for (const std::string& text : *texts)
            bytes += text.size();
    }
    for (const auto* pairs : {&d.labels, &d.annotations}) {
        for (const auto& [name, text] : *pairs)
            bytes += name.size() + text.size();
    }
    return bytes;
}

Status check_times(const AlarmDefinition& d) {
    if (d.interval_ms < INTERVAL_MS_MIN || d.interval_ms > INTERVAL_MS_MAX)
        return make_error(Code::invalid, "interval_ms must be from {} to {}", INTERVAL_MS_MIN, INTERVAL_MS_MAX);
    if (d.for_ms < 0 || d.for_ms > FOR_MS_MAX)
        return make_error(Code::invalid, "for_ms must be from 0 to {}", FOR_MS_MAX);
    if (d.keep_firing_for_ms < 0 || d.keep_firing_for_ms > FOR_MS_MAX)
        return make_error(Code::invalid, "keep_firing_for_ms must be from 0 to {}", FOR_MS_MAX);
    return {};
}

}  // namespace

Result<ParsedDefinition> Definitions::parse(AlarmLanguage language, std::string_view expression) const {
    ParsedDefinition out;
    if (language == AlarmLanguage::monasca) {
        out.monasca =
            std::make_shared<const AlarmExpression>(TRY(parse_alarm_expression(expression, parts_.expressions)));
    } else {
        out.promql = std::make_shared<const Condition>(TRY(read_condition(expression, language)));
    }
    return out;
}

Status Definitions::check_actions(const AlarmDefinition& d, const catalog::Snapshot& snapshot) const {
    const std::pair<std::string_view, const std::vector<std::string>&> lists[] = {
        {"alarm_actions", d.alarm_actions},
        {"ok_actions", d.ok_actions},
        {"undetermined_actions", d.undetermined_actions}};
    for (const auto& [what, actions] : lists) {
        if (actions.size() > parts_.config.actions_max)
            return make_error(Code::exhausted, "{} has {} receivers, the limit is {} (alarms.actions_max)", what,
                              actions.size(), parts_.config.actions_max);
        std::set<std::string_view> seen;
        for (const std::string& id : actions) {
            TRY(check_text(id, 1, ACTION_CHARACTERS_MAX, what));
            if (!seen.insert(id).second) return make_error(Code::invalid, "{} lists {} twice", what, id);
            if (snapshot.document(catalog::NOTIFICATION_METHOD, id, d.tenant) == nullptr)
                return make_error(Code::invalid, "{}: notification receiver {} not found", what, id);
        }
    }
    return {};
}

ParsedDefinition Definitions::for_queries(ParsedDefinition parsed, const std::vector<std::string>& match_by) const {
    if (parts_.has_shards && parsed.monasca)
        parsed.monasca = std::make_shared<const AlarmExpression>(with_merged_shards(*parsed.monasca, match_by));
    return parsed;
}

Status Definitions::check(const AlarmDefinition& d) const {
    return check(d, *parts_.catalog.snapshot());
}

Status Definitions::check(const AlarmDefinition& d, const catalog::Snapshot& snapshot) const {
    TRY(check_text(d.name, 1, DEFINITION_NAME_CHARACTERS_MAX, "name"));
    TRY(check_text(d.description, 0, DESCRIPTION_CHARACTERS_MAX, "description"));
    if (const uint64_t bytes = bytes_of(d); bytes > parts_.config.definition_bytes_max)
        return make_error(Code::exhausted, "the definition has {} bytes, the limit is {} (alarms.definition_bytes_max)",
                          bytes, parts_.config.definition_bytes_max);
    if (d.expression.empty()) return make_error(Code::invalid, "expression must not be empty");
    if (d.language != AlarmLanguage::monasca)
        TRY(check_query_definition(d));
    else
        TRY(parse(d.language, d.expression).context("expression"));
    TRY(check_match_by(d.match_by));
    TRY(check_times(d));
    TRY(check_pairs(d.labels, "label"));
    TRY(check_pairs(d.annotations, "annotation"));
    return check_actions(d, snapshot);
}

std::shared_ptr<const Definitions::Read> Definitions::read() const {
    const auto documents = parts_.catalog.snapshot()->documents(catalog::ALARM_DEFINITION);
    const std::lock_guard lock(mutex_);
    if (read_ && read_->documents == documents) return read_;
    auto next = read_ ? std::make_shared<Read>(*read_) : std::make_shared<Read>();
    const auto before = read_ ? read_->documents : std::make_shared<const catalog::Documents>();
    next->documents = documents;
    documents->changes_since(*before, [&](const std::string& id, const auto* /*was*/, const auto* is) {
        next->by_id.erase(id);
        if (is == nullptr) return;
        auto definition = catalog::read_alarm_definition(**is);
        if (definition.ok())
            next->by_id[id] = std::make_shared<const AlarmDefinition>(std::move(*definition));
        else
            log_error("alarm", "skipped a definition", {{"id", id}, {"error", definition.error().message}});
    });
    read_ = std::move(next);
    return read_;
}

std::vector<Definitions::Ptr> Definitions::list(std::string_view tenant) const {
    std::vector<Ptr> out;
    for (const auto now = read(); const auto& [id, definition] : now->by_id)
        if (definition->tenant == tenant) out.push_back(definition);
    return out;
}

Result<Definitions::Ptr> Definitions::find(std::string_view tenant, std::string_view id) const {
    const auto all = read();
    const auto found = all->by_id.find(id);
    if (found != all->by_id.end() && found->second->tenant == tenant) return found->second;
    return make_error(Code::not_found, "alarm definition {} not found", id);
}

Result<Definitions::Ptr> Definitions::save(const AlarmDefinition& definition, std::string_view by) {
    TRY(parts_.changes.save_document(catalog::to_document(definition), by));
    return find(definition.tenant, definition.id);
}

Result<Definitions::Ptr> Definitions::create(AlarmDefinition definition, std::string_view by) {
    if (definition.id.empty()) definition.id = catalog::random_uuid();
    TRY(check(definition));
    return save(definition, by);
}

Result<Definitions::Ptr> Definitions::update(AlarmDefinition definition, ChangeRules rules, std::string_view by) {
    const Ptr before = TRY(find(definition.tenant, definition.id));
    TRY(check(definition));
    TRY(prepare_update(definition, *before, rules));
    return save(definition, by);
}

Status Definitions::prepare_update(AlarmDefinition& definition,
                                   const AlarmDefinition& before,
                                   ChangeRules rules) const {
    if (definition.language != before.language)
        return make_error(Code::invalid, "language cannot be changed: create a new definition");
    definition.ready_made = before.ready_made;
    if (rules == ChangeRules::monasca && definition.language == AlarmLanguage::monasca) {
        auto old_names = before.match_by;
        auto new_names = definition.match_by;
        std::sort(old_names.begin(), old_names.end());
        std::sort(new_names.begin(), new_names.end());
        if (old_names != new_names) return make_error(Code::invalid, "match_by must not change");
        const ParsedDefinition old_expression = TRY(parse(before.language, before.expression));
        const ParsedDefinition new_expression = TRY(parse(definition.language, definition.expression));
        TRY(match_change(*old_expression.monasca, *new_expression.monasca));
    }
    definition.earlier_start_ms = 0;
    if (parts_.has_shards && definition.language == AlarmLanguage::monasca && definition.match_by == before.match_by) {
        const auto was = parse(before.language, before.expression);
        const ParsedDefinition is = TRY(parse(definition.language, definition.expression));
        if (was.ok() && match_change(*was->monasca, *is.monasca).ok())
            definition.earlier_start_ms = before.started_ms();
    }
    return {};
}

Status Definitions::remove(std::string_view tenant, std::string_view id, std::string_view by) {
    TRY(parts_.changes.remove_document(catalog::ALARM_DEFINITION, id, tenant, by));
    return parts_.desk.remove_of_definition(tenant, id, by);
}

std::vector<std::string> Definitions::users_of_method(std::string_view tenant, std::string_view method_id) const {
    std::vector<std::string> out;
    for (const Ptr& d : list(tenant)) {
        for (const auto* actions : {&d->alarm_actions, &d->ok_actions, &d->undetermined_actions}) {
            if (std::find(actions->begin(), actions->end(), method_id) == actions->end()) continue;
            out.push_back(d->name);
            break;
        }
    }
    return out;
}

}  // namespace belfry::alarm
