// Notification methods. Secrets go in and never come out.
#include "api/belfry/notification_routes.h"
#include "base/ascii.h"
#include "base/json.h"
#include "catalog/alarm_log.h"
#include "http/route_table.h"
#include "notify/method_check.h"
#include "notify/method_types.h"

namespace belfry::api {
namespace {

using catalog::NotificationMethod;

void write_time(JsonWriter& json, std::string_view name, int64_t ms) {
    if (ms == 0)
        json.key(name).null();
    else
        json.field(name, ms);
}

/// An address may be a secret (the URL of a Slack webhook, a PagerDuty key): who may not change methods does not see
/// it.
bool sees_addresses(const NotificationParts& parts, const http::Request& request) {
    return http::authorise("notifications.write", request.identity, parts.policy) == http::Verdict::allowed;
}

void write_method(JsonWriter& json,
                  const NotificationMethod& method,
                  const notify::MethodHealth& health,
                  bool with_address) {
    json.begin_object().field("id", method.id).field("name", method.name).field("type", method.type);
    json.field("address", with_address ? method.address : "***")
        .field("period_s", method.period_s)
        .key("options")
        .begin_object();
    for (const auto& [name, value] : notify::masked_options(method))
        json.field(name, value);
    json.end_object().field("created_ms", method.created_ms).field("updated_ms", method.updated_ms);
    json.field("format", method.format).key("health").begin_object().field("pending", health.pending);
    write_time(json, "failing_since_ms", health.failing_since_ms);
    write_time(json, "last_ok_ms", health.last_ok_ms);
    json.field("last_error", health.last_error).end_object().end_object();
}

http::Response answer(const NotificationParts& parts,
                      const http::Request& request,
                      const NotificationMethod& method,
                      int status) {
    JsonWriter json;
    write_method(json, method, parts.engine.health(method.id), sees_addresses(parts, request));
    http::Response out = http::json_response(json.take());
    out.status = status;
    return out;
}

Result<NotificationMethod> find(const NotificationParts& parts, const http::Request& request) {
    const std::string id = method_or_silence_id(request);
    const auto snapshot = parts.catalog.snapshot();
    const catalog::Document* document = snapshot->document(catalog::NOTIFICATION_METHOD, id, request.identity.tenant);
    if (!document) return make_error(Code::not_found, "notification receiver {} not found", id);
    return catalog::read_notification_method(*document);
}

Result<NotificationMethod> read_body(const http::Request& request) {
    const JsonView json = TRY(JsonView::parse(request.body));
    if (!json.is_object()) return make_error(Code::invalid, "a notification receiver must be a JSON object");
    for (const std::string& key : json.keys()) {
        constexpr std::array<std::string_view, 10> KNOWN = {
            "id", "name", "type", "address", "period_s", "options", "created_ms", "updated_ms", "health", "format"};
        if (std::find(KNOWN.begin(), KNOWN.end(), key) == KNOWN.end())
            return make_error(Code::invalid, "unknown notification receiver field: {}", key);
    }
    NotificationMethod out;
    out.tenant = request.identity.tenant;
    for (const auto& [name, field] : {std::pair{"name", &out.name}, {"type", &out.type}, {"address", &out.address}}) {
        const auto text = json.get(name).as_string();
        if (!text) return make_error(Code::invalid, "{} must be a string", name);
        *field = *text;
    }
    if (json.has("period_s")) {
        const auto period = json.get("period_s").as_int();
        if (!period) return make_error(Code::invalid, "period_s must be a whole number of seconds");
        out.period_s = *period;
    }
    out.format = lower(json.string_or("format", ""));
    if (!out.format.empty() && out.format != "message" && out.format != "monasca")
        return make_error(Code::invalid, "format must be message or monasca");
    const JsonView options = json.get("options");
    if (!options.is_null() && !options.is_object())
        return make_error(Code::invalid, "options must be an object of strings");
    for (const std::string& name : options.keys()) {
        const auto text = options.get(name).as_string();
        if (!text) return make_error(Code::invalid, "option {} must be a string", name);
        if (!text->empty()) out.options.emplace_back(name, *text);
    }
    return out;
}

Result<NotificationMethod> save(const NotificationParts& parts,
                                const http::Request& request,
                                NotificationMethod method) {
    TRY(notify::check_method(method, parts.engine.config()));
    return catalog::read_notification_method(
        TRY(parts.changes.save_document(catalog::to_document(method), changer(request))));
}

http::Response list(const NotificationParts& parts, const http::Request& request) {
    JsonWriter json;
    json.begin_object().key("methods").begin_array();
    const auto documents = parts.catalog.snapshot()->documents(catalog::NOTIFICATION_METHOD);
    for (const auto& [id, document] : *documents) {
        if (document->tenant != request.identity.tenant) continue;
        const auto method = catalog::read_notification_method(*document);
        if (method.ok()) write_method(json, *method, parts.engine.health(id), sees_addresses(parts, request));
    }
    json.end_array().end_object();
    return http::json_response(json.take());
}

http::Response types(const NotificationParts&, const http::Request&) {
    JsonWriter json;
    json.begin_object().key("types").begin_array();
    for (const notify::MethodType& type : notify::method_types()) {
        json.begin_object()
            .field("type", type.type)
            .field("address_hint", type.address_hint)
            .key("options")
            .begin_array();
        for (const notify::MethodOption& option : type.options) {
            json.begin_object().field("name", option.name).field("hint", option.hint);
            json.field("secret", option.secret).field("multiline", option.multiline).end_object();
        }
        json.end_array().end_object();
    }
    json.end_array().end_object();
    return http::json_response(json.take());
}

Result<http::Response> one(const NotificationParts& parts, const http::Request& request) {
    return answer(parts, request, TRY(find(parts, request)), 200);
}

http::Response create(const NotificationParts& parts, const http::Request& request) {
    auto method = read_body(request);
    if (method.ok()) {
        method->id = catalog::random_uuid();
        if (method->format.empty()) method->format = "message";
        if (Status whole = notify::keep_masked(*method, nullptr); !whole.ok())
            return http::error_response(whole.error());
        method = save(parts, request, *std::move(method));
    }
    return method.ok() ? answer(parts, request, *method, 201) : http::error_response(method.error());
}

http::Response update(const NotificationParts& parts, const http::Request& request) {
    const auto before = find(parts, request);
    if (!before.ok()) return http::error_response(before.error());
    auto method = read_body(request);
    if (method.ok()) {
        method->id = before->id;
        if (method->format.empty()) method->format = before->format;
        catalog::remember_name(*method, *before);
        if (Status kept = notify::keep_masked(*method, &*before); !kept.ok()) return http::error_response(kept.error());
        method = save(parts, request, *std::move(method));
    }
    return method.ok() ? answer(parts, request, *method, 200) : http::error_response(method.error());
}

Result<http::Response> remove(const NotificationParts& parts, const http::Request& request) {
    TRY(parts.changes.remove_document(catalog::NOTIFICATION_METHOD, method_or_silence_id(request),
                                      request.identity.tenant, changer(request)));
    return http::empty_response();
}

http::Response test(const NotificationParts& parts, const http::Request& request) {
    const auto method = find(parts, request);
    if (!method.ok()) return http::error_response(method.error());
    const notify::Engine::TestResult result = parts.engine.test(*method);
    JsonWriter json;
    json.begin_object().field("ok", result.outcome.ok).key("status");
    if (result.outcome.code == 0)
        json.null();
    else
        json.integer(result.outcome.code);
    json.field("took_ms", result.took_ms).field("detail", result.outcome.detail).end_object();
    return http::json_response(json.take());
}

}  // namespace

void add_method_routes(http::Router& router, const NotificationParts& parts) {
    using http::Access;
    const http::RouteTable<NotificationParts> rows = {
        {"GET", "/api/v1/belfry/notification-methods", Access::read, list},
        {"POST", "/api/v1/belfry/notification-methods", "notifications.write", create, {.plain_body = true}},
        {"GET", "/api/v1/belfry/notification-methods/types", Access::read, types},
        {"GET", "/api/v1/belfry/notification-methods/:id", Access::read, one},
        {"PUT", "/api/v1/belfry/notification-methods/:id", "notifications.write", update, {.plain_body = true}},
        {"DELETE", "/api/v1/belfry/notification-methods/:id", "notifications.write", remove},
        {"POST", "/api/v1/belfry/notification-methods/:id/test", "notifications.write", test, {.plain_body = true}},
    };
    http::add_routes(router, parts, rows);
}

}  // namespace belfry::api
