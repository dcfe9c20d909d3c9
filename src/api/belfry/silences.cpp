// Silences: alarms that they match send no notifications. They are expired, not removed.
#include "api/belfry/kinds.h"
#include "api/belfry/notification_routes.h"
#include "base/json.h"
#include "http/route_table.h"
#include "notify/notice.h"
#include "notify/silence_check.h"
#include "resource/adapter.h"

namespace belfry::api {
namespace {

using catalog::Silence;
constexpr size_t MATCH_NAMES_MAX = 10;
constexpr std::array<std::string_view, 4> OPERATORS = {"=", "!=", "=~", "!~"};  // in the order of Matcher::Op

void write_silence(JsonWriter& json, const Silence& silence, int64_t now_ms, int64_t alarms) {
    json.begin_object().field("id", silence.id).key("matchers").begin_array();
    for (const model::Matcher& m : silence.matchers) {
        json.begin_object().field("name", m.name()).field("op", OPERATORS[static_cast<size_t>(m.op())]);
        json.field("value", m.value()).end_object();
    }
    json.end_array().field("starts_ms", silence.starts_ms).field("ends_ms", silence.ends_ms);
    json.field("created_by", silence.created_by).field("comment", silence.comment);
    json.field("status", notify::status_of(silence, now_ms)).field("alarms", alarms).end_object();
}

/// The alarms of a tenant and what matchers see of them.
struct NamedAlarms {
    std::vector<std::shared_ptr<const model::Alarm>> alarms;  // outlive the names
    std::vector<notify::AlarmNames> names;
};

NamedAlarms all_names(const NotificationParts& parts, const std::string& tenant) {
    NamedAlarms out{.alarms = parts.alarms.alarms(tenant), .names = {}};
    for (const auto& alarm : out.alarms)
        out.names.emplace_back(*alarm);
    return out;
}

int64_t matched(const Silence& silence, const NamedAlarms& all) {
    return std::count_if(all.names.begin(), all.names.end(), [&](const notify::AlarmNames& names) {
        return names.match(silence.matchers, silence.older_names);
    });
}

http::Response answer(const NotificationParts& parts, const Silence& silence, int status) {
    JsonWriter json;
    write_silence(json, silence, parts.clock.now_ms(), matched(silence, all_names(parts, silence.tenant)));
    http::Response out = http::json_response(json.take());
    out.status = status;
    return out;
}

Result<Silence> find(const NotificationParts& parts, const http::Request& request) {
    const std::string id = method_or_silence_id(request);
    const auto snapshot = parts.catalog.snapshot();
    const catalog::Document* document = snapshot->document(catalog::SILENCE, id, request.identity.tenant);
    if (!document) return make_error(Code::not_found, "silence {} not found", id);
    return catalog::read_silence(*document);
}

Result<model::Matchers> read_matchers(const JsonView& json) {
    model::Matchers out;
    for (size_t i = 0; i < json.size(); ++i) {
        const JsonView m = json.at(i);
        const auto name = m.get("name").as_string(), value = m.get("value").as_string();
        const auto op = std::find(OPERATORS.begin(), OPERATORS.end(), m.string_or("op", "="));
        if (!name || !value || op == OPERATORS.end())
            return make_error(Code::invalid, "a matcher needs name, op (= != =~ !~) and value");
        out.push_back(
            TRY(model::Matcher::make(static_cast<model::Matcher::Op>(op - OPERATORS.begin()), *name, *value)));
    }
    return out;
}

Status build_silence(const std::optional<std::string>& creator, resource::Draft& draft) {
    const auto ends_ms = draft.spec.get("ends_ms").as_int();
    if (!ends_ms) return make_error(Code::invalid, "ends_ms must be a Unix timestamp in milliseconds");
    Silence silence{.starts_ms = draft.now_ms, .created_by = draft.author.user.empty() ? "api" : draft.author.user};
    if (draft.before != nullptr) silence = TRY(catalog::read_silence(*draft.before));
    if (creator) silence.created_by = *creator;
    // A file outlives its silence, and must not fail the whole apply then.
    const bool has_expired = draft.is_declared && *ends_ms > 0 && *ends_ms <= draft.now_ms;
    if (has_expired) {
        draft.warnings.emplace_back("this silence has expired");
        silence.starts_ms = std::min(silence.starts_ms, *ends_ms - 1);
    }
    silence.starts_ms = draft.spec.int_or("starts_ms", silence.starts_ms);
    silence.ends_ms = *ends_ms;
    silence.comment = draft.spec.string_or("comment", "");
    silence.matchers = TRY(read_matchers(draft.spec.get("matchers")));
    silence.older_names = false;
    TRY(notify::check_silence(silence, has_expired ? 0 : draft.now_ms));
    draft.document.json = catalog::to_document(silence).json;
    if (!draft.is_declared) draft.document.name = draft.before != nullptr ? draft.before->name : "";
    return {};
}

Status expire_silence(resource::Draft& draft) {
    Silence silence = TRY(catalog::read_silence(*draft.before));
    notify::expire(silence, draft.now_ms);
    draft.document.json = catalog::to_document(silence).json;
    draft.keeps_document = true;
    return {};
}

http::Response list(const NotificationParts& parts, const http::Request& request) {
    const int64_t now_ms = parts.clock.now_ms();
    const NamedAlarms all = all_names(parts, request.identity.tenant);
    JsonWriter json;
    json.begin_object().key("silences").begin_array();
    for (const auto silences = parts.engine.catalog_view().silences(request.identity.tenant);
         const auto& [id, silence] : *silences)
        write_silence(json, *silence, now_ms, matched(*silence, all));
    json.end_array().end_object();
    return http::json_response(json.take());
}

/// How many alarms these matchers would silence now, so that a typing error is seen before the silence is made.
Result<http::Response> match(const NotificationParts& parts, const http::Request& request) {
    const JsonView json = TRY(JsonView::parse(request.body));
    const model::Matchers matchers = TRY(read_matchers(json.get("matchers")));
    if (matchers.empty()) return make_error(Code::invalid, "matchers must be a list with at least one entry");
    std::array<int64_t, 3> counts{};
    std::set<std::string> names;
    for (const auto& alarm : parts.alarms.alarms(request.identity.tenant)) {
        if (!notify::AlarmNames(*alarm).match(matchers)) continue;
        ++counts[static_cast<size_t>(alarm->state)];
        if (names.size() < MATCH_NAMES_MAX) names.insert(alarm->name);
    }
    JsonWriter out;
    out.begin_object().field("total", counts[0] + counts[1] + counts[2]).key("counts").begin_object();
    for (const model::AlarmState state :
         {model::AlarmState::ok, model::AlarmState::alarm, model::AlarmState::undetermined})
        out.field(model::to_string(state), counts[static_cast<size_t>(state)]);
    out.end_object().key("names").begin_array();
    for (const std::string& name : names)
        out.string(name);
    out.end_array().end_object();
    return http::json_response(out.take());
}

Result<http::Response> save(const NotificationParts& parts, const http::Request& request) {
    const auto saved = TRY(resource::save_body(parts.changes, silence_kind(), request));
    return answer(parts, TRY(catalog::read_silence(saved)), request.method == "POST" ? 201 : 200);
}

Result<http::Response> one(const NotificationParts& parts, const http::Request& request) {
    return answer(parts, TRY(find(parts, request)), 200);
}

Result<http::Response> expire(const NotificationParts& parts, const http::Request& request) {
    return resource::remove_response(parts.changes, silence_kind(), request);
}

}  // namespace

resource::Kind silence_kind(const std::optional<std::string>& creator) {
    using resource::Type;
    resource::Kind kind{.name = catalog::SILENCE,
                        .help = "Suppresses the notifications of matching alarms. Deleting it expires it.",
                        .write = "silences.write",
                        .build = [creator](resource::Draft& draft) { return build_silence(creator, draft); },
                        .remove = expire_silence};
    const std::vector<resource::Field> matcher = {
        {.name = "name", .help = "A label.", .required = true},
        {.name = "op",
         .help = "The operator.",
         .fallback = R"("=")",
         .choices = std::vector<std::string_view>(OPERATORS.begin(), OPERATORS.end())},
        {.name = "value", .help = "A value or regular expression.", .required = true},
    };
    kind.fields = {
        {.name = "matchers", .type = Type::list, .help = "All must match.", .required = true, .fields = matcher},
        {"starts_ms", Type::timestamp, "The start; by default, the time of creation."},
        {.name = "ends_ms", .type = Type::timestamp, .help = "The end.", .required = true},
        {.name = "comment", .help = "The reason.", .required = true},
    };
    kind.is_listed = [](const catalog::Document& document, int64_t now_ms) {
        return resource::json_view(document.json).int_or("ends_ms", 0) > now_ms;
    };
    return kind;
}

void add_silence_routes(http::Router& router, const NotificationParts& parts) {
    using http::Access;
    const http::RouteTable<NotificationParts> rows = {
        {"GET", "/api/v1/belfry/silences", Access::read, list},
        {"POST", "/api/v1/belfry/silences", "silences.write", save, {.plain_body = true, .fields = "silences"}},
        {"POST", "/api/v1/belfry/silences/match", Access::read, match, {.plain_body = true}},
        {"GET", "/api/v1/belfry/silences/:id", Access::read, one},
        {"PUT", "/api/v1/belfry/silences/:id", "silences.write", save, {.plain_body = true, .fields = "silences"}},
        {"DELETE", "/api/v1/belfry/silences/:id", "silences.write", expire, {.fields = "silences"}},
    };
    http::add_routes(router, parts, rows);
}

}  // namespace belfry::api
