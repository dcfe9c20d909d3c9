// Silences: alarms that they match send no notifications. They are expired, not removed.
#include "api/belfry/notification_routes.h"
#include "base/json.h"
#include "catalog/alarm_log.h"
#include "http/route_table.h"
#include "notify/notice.h"
#include "notify/silence_check.h"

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

Result<Silence> read_body(const http::Request& request, int64_t now_ms) {
    const JsonView json = TRY(JsonView::parse(request.body));
    if (!json.is_object()) return make_error(Code::invalid, "a silence must be a JSON object");
    Silence out;
    out.tenant = request.identity.tenant;
    out.starts_ms = json.int_or("starts_ms", now_ms);
    const auto ends_ms = json.get("ends_ms").as_int();
    if (!ends_ms) return make_error(Code::invalid, "ends_ms must be a Unix timestamp in milliseconds");
    out.ends_ms = *ends_ms;
    out.comment = json.string_or("comment", "");
    out.created_by = changer(request);
    out.matchers = TRY(read_matchers(json.get("matchers")));
    return out;
}

Result<Silence> save(const NotificationParts& parts, const http::Request& request, const Silence& silence) {
    return catalog::read_silence(TRY(parts.changes.save_document(catalog::to_document(silence), changer(request))));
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

http::Response put(const NotificationParts& parts, const http::Request& request, const Silence* before) {
    const int64_t now_ms = parts.clock.now_ms();
    auto silence = read_body(request, before ? before->starts_ms : now_ms);
    if (!silence.ok()) return http::error_response(silence.error());
    silence->id = before ? before->id : catalog::random_uuid();
    if (before) silence->created_by = before->created_by;
    if (Status good = notify::check_silence(*silence, now_ms); !good.ok()) return http::error_response(good.error());
    const auto saved = save(parts, request, *silence);
    return saved.ok() ? answer(parts, *saved, before ? 200 : 201) : http::error_response(saved.error());
}

http::Response create(const NotificationParts& parts, const http::Request& request) {
    return put(parts, request, nullptr);
}

Result<http::Response> one(const NotificationParts& parts, const http::Request& request) {
    return answer(parts, TRY(find(parts, request)), 200);
}

Result<http::Response> replace(const NotificationParts& parts, const http::Request& request) {
    const Silence silence = TRY(find(parts, request));
    return put(parts, request, &silence);
}

http::Response expire(const NotificationParts& parts, const http::Request& request) {
    auto silence = find(parts, request);
    if (!silence.ok()) return http::error_response(silence.error());
    notify::expire(*silence, parts.clock.now_ms());
    const auto saved = save(parts, request, *silence);
    return saved.ok() ? http::empty_response() : http::error_response(saved.error());
}

}  // namespace

void add_silence_routes(http::Router& router, const NotificationParts& parts) {
    using http::Access;
    const http::RouteTable<NotificationParts> rows = {
        {"GET", "/api/v1/belfry/silences", Access::read, list},
        {"POST", "/api/v1/belfry/silences", "silences.write", create, {.plain_body = true, .fields = "silences"}},
        {"POST", "/api/v1/belfry/silences/match", Access::read, match, {.plain_body = true}},
        {"GET", "/api/v1/belfry/silences/:id", Access::read, one},
        {"PUT", "/api/v1/belfry/silences/:id", "silences.write", replace, {.plain_body = true, .fields = "silences"}},
        {"DELETE", "/api/v1/belfry/silences/:id", "silences.write", expire, {.fields = "silences"}},
    };
    http::add_routes(router, parts, rows);
}

}  // namespace belfry::api
