// Silences: alarms that they match send no notifications. They are expired, not removed.
#include "api/belfry/notification_routes.h"
#include "base/json.h"
#include "http/route_table.h"
#include "notify/notice.h"
#include "notify/silence_check.h"
#include "notify/silence_kind.h"
#include "resource/adapter.h"

namespace belfry::api {
namespace {

using catalog::Silence;
constexpr size_t MATCH_NAMES_MAX = 10;

void write_silence(JsonWriter& json, const Silence& silence, int64_t now_ms, int64_t alarms) {
    json.begin_object().field("id", silence.id).key("matchers").begin_array();
    for (const model::Matcher& m : silence.matchers) {
        json.begin_object().field("name", m.name()).field("op", notify::MATCHER_OPERATORS[static_cast<size_t>(m.op())]);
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
    const model::Matchers matchers = TRY(notify::read_silence_matchers(json.get("matchers")));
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
    const auto saved = TRY(resource::save_body(parts.changes, notify::silence_kind(), request));
    return answer(parts, TRY(catalog::read_silence(saved)), request.method == "POST" ? 201 : 200);
}

Result<http::Response> one(const NotificationParts& parts, const http::Request& request) {
    return answer(parts, TRY(find(parts, request)), 200);
}

Result<http::Response> expire(const NotificationParts& parts, const http::Request& request) {
    return resource::remove_response(parts.changes, notify::silence_kind(), request);
}

}  // namespace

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
