// Notification methods. Secrets go in and never come out.
#include "api/belfry/kinds.h"
#include "api/belfry/notification_routes.h"
#include "base/json.h"
#include "http/route_table.h"
#include "notify/method_check.h"
#include "notify/method_types.h"
#include "resource/adapter.h"

namespace belfry::api {
namespace {

using catalog::NotificationMethod;

void write_time(JsonWriter& json, std::string_view name, int64_t ms) {
    if (ms == 0)
        json.key(name).null();
    else
        json.field(name, ms);
}

void write_method(JsonWriter& json,
                  const NotificationParts& parts,
                  const http::Request& request,
                  const NotificationMethod& method) {
    const notify::MethodHealth health = parts.engine.health(method.id);
    const bool is_writer =
        http::authorise("notifications.write", request.identity, parts.policy) == http::Verdict::allowed;
    json.begin_object().field("id", method.id).field("name", method.name).field("type", method.type);
    json.field("address", visible_address(method, request, is_writer))
        .field("period_s", method.period_s)
        .key("options")
        .begin_object();
    for (const auto& [name, value] : notify::masked_options(method, reads_receiver_urls(request, is_writer)))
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
    write_method(json, parts, request, method);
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

http::Response list(const NotificationParts& parts, const http::Request& request) {
    JsonWriter json;
    json.begin_object().key("methods").begin_array();
    const auto documents = parts.catalog.snapshot()->documents(catalog::NOTIFICATION_METHOD);
    for (const auto& [id, document] : *documents) {
        if (document->tenant != request.identity.tenant) continue;
        const auto method = catalog::read_notification_method(*document);
        if (method.ok()) write_method(json, parts, request, *method);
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

Result<http::Response> save(const NotificationParts& parts, const http::Request& request) {
    const auto saved = TRY(resource::save_body(parts.changes, receiver_kind(parts.engine.config()), request));
    return answer(parts, request, TRY(catalog::read_notification_method(saved)), request.method == "POST" ? 201 : 200);
}

Result<http::Response> remove(const NotificationParts& parts, const http::Request& request) {
    return resource::remove_response(parts.changes, receiver_kind(parts.engine.config()), request);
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
        {"POST", "/api/v1/belfry/notification-methods", "notifications.write", save, {.plain_body = true}},
        {"GET", "/api/v1/belfry/notification-methods/types", Access::read, types},
        {"GET", "/api/v1/belfry/notification-methods/:id", Access::read, one},
        {"PUT", "/api/v1/belfry/notification-methods/:id", "notifications.write", save, {.plain_body = true}},
        {"DELETE", "/api/v1/belfry/notification-methods/:id", "notifications.write", remove},
        {"POST", "/api/v1/belfry/notification-methods/:id/test", "notifications.write", test, {.plain_body = true}},
    };
    http::add_routes(router, parts, rows);
}

}  // namespace belfry::api
