#include "uptime/routes.h"

#include "base/ascii.h"
#include "base/number.h"
#include "base/utf8.h"
#include "http/access.h"
#include "http/route_table.h"

#include <algorithm>

namespace belfry::uptime {
namespace {

struct MonitorApi {
    MonitorBook& monitors;
    const Clock& clock;
};

std::string_view verdict_name(std::optional<bool> up) {
    return !up ? "unknown" : *up ? "up" : "down";
}

void write_monitor(JsonWriter& json, const MonitorStatus& status, const http::Identity& reader, int64_t now_ms) {
    const Monitor& monitor = status.monitor;
    monitor.write_settings(json.begin_object().field("id", monitor.id));
    json.key("status").begin_object();
    json.field("state", monitor.enabled ? verdict_name(status.up) : "paused").field("reason", status.reason);
    // Whoever knows the URL can report for the job.
    if (!monitor.token.empty() && http::may(reader, "monitors.tokens"))
        json.field("ping_path", "/ping/" + monitor.token);
    if (monitor.cron && monitor.enabled) json.field("due_ms", ping_due_ms(monitor, status.ping, status.up == false));
    if (!monitor.token.empty() && status.ping.finished_ms != 0) json.field("last_ping_ms", status.ping.finished_ms);
    json.key("locations").begin_array();
    for (const auto& [location, result, has_result] : status.locations) {
        json.begin_object()
            .field("name", location)
            .field("state", verdict_name(result.up))
            .field("reason", result.error);
        if (has_result)
            json.field("checked_ms", now_ms - result.age_ms)
                .field("duration_ms", static_cast<double>(result.duration_us) / 1e3);
        if (result.certificate_days) json.field("certificate_days", *result.certificate_days);
        if (result.certificate_expiry_ms != 0) json.field("certificate_expiry_ms", result.certificate_expiry_ms);
        json.end_object();
    }
    json.end_array().end_object().end_object();
}

http::Response get_monitors(const MonitorApi& api, const http::Request& request) {
    JsonWriter json;
    json.begin_object().key("monitors").begin_array();
    for (const MonitorStatus& status : api.monitors.statuses(request.identity.tenant))
        write_monitor(json, status, request.identity, api.clock.now_ms());
    return http::json_response(json.end_array().end_object().take());
}

Result<http::Response> monitor_response(const MonitorApi& api, const http::Request& request, const std::string& id) {
    const MonitorStatus status = TRY(api.monitors.states().status(request.identity.tenant, id));
    JsonWriter json;
    write_monitor(json, status, request.identity, api.clock.now_ms());
    return http::json_response(json.take());
}

Result<http::Response> get_monitor(const MonitorApi& api, const http::Request& request) {
    return monitor_response(api, request, request.path_params.at("id"));
}

Result<http::Response> save_monitor(const MonitorApi& api, const http::Request& request) {
    Monitor monitor = TRY(Monitor::from_request(request.body));
    monitor.tenant = request.identity.tenant;
    monitor.is_restricted = request.identity.tenant_bound;
    const bool is_new = request.method == "POST";
    if (!is_new) monitor.id = request.path_params.at("id");
    const std::string id = TRY(api.monitors.save(std::move(monitor), request.identity.user));
    http::Response out = TRY(monitor_response(api, request, id));
    if (is_new) out.status = 201;
    return out;
}

Result<http::Response> delete_monitor(const MonitorApi& api, const http::Request& request) {
    TRY(api.monitors.remove(request.identity.tenant, request.path_params.at("id"), request.identity.user));
    return http::empty_response();
}

/// The URLs of Healthchecks.io: no suffix, `start`, `fail`, `log`, or an exit code.
Result<http::Response> ping(const MonitorApi& api, const http::Request& request) {
    const auto suffix = request.path_params.find("signal");
    const std::string_view signal = suffix == request.path_params.end() ? std::string_view("0") : suffix->second;
    const std::optional<uint64_t> exit_code = parse_uint(signal);
    if (signal != "start" && signal != "fail" && signal != "log" && exit_code.value_or(UINT64_MAX) > UINT8_MAX)
        return make_error(Code::invalid, "a ping URL may end with /start, /fail, /log or an exit code from 0 to 255");
    const PingKind kind = signal == "start" ? PingKind::start : exit_code == 0U ? PingKind::success : PingKind::failure;
    TRY(api.monitors.ping(request.path_params.at("token"), signal == "log" ? PingKind::log : kind,
                          exit_code ? fmt::format("exit status {}", *exit_code) : ""));
    return http::Response{
        .content_type = "text/plain; charset=utf-8", .body = "OK", .headers = {{"Cache-Control", "no-store"}}};
}

/// The URL of Uptime Kuma's push monitors.
Result<http::Response> push(const MonitorApi& api, const http::Request& request) {
    const std::string status = lower(request.query.get("status").value_or("up"));
    const bool is_up = status == "up" || status == "true" || status == "ok";
    std::string message = request.query.get("msg").value_or("");
    std::replace_if(
        message.begin(), message.end(), [](char c) { return static_cast<unsigned char>(c) < ' '; }, ' ');
    message.resize(utf8_prefix(message));
    TRY(api.monitors.ping(request.path_params.at("token"), is_up ? PingKind::success : PingKind::failure, message));
    return http::Response{.body = R"({"ok":true})", .headers = {{"Cache-Control", "no-store"}}};
}

}  // namespace

void add_monitor_routes(http::Router& router, MonitorBook& monitors, const Clock& clock) {
    using http::Access;
    const http::RouteTable<MonitorApi> rows = {
        {"GET", "/api/v1/belfry/monitors", Access::read, get_monitors, {.skips_query_queue = true}},
        {"POST", "/api/v1/belfry/monitors", "monitors.write", save_monitor},
        {"GET", "/api/v1/belfry/monitors/:id", Access::read, get_monitor, {.skips_query_queue = true}},
        {"PUT", "/api/v1/belfry/monitors/:id", "monitors.write", save_monitor},
        {"DELETE", "/api/v1/belfry/monitors/:id", "monitors.write", delete_monitor},
    };
    const http::RouteTable<MonitorApi> pings = {
        {"GET POST PUT", "/ping/:token", "monitors.ping", ping},
        {"GET POST PUT", "/ping/:token/:signal", "monitors.ping", ping},
        {"GET POST PUT", "/api/push/:token", "monitors.ping", push},
    };
    http::add_routes(router, MonitorApi{monitors, clock}, rows, {.plain_body = true});
    http::add_routes(router, MonitorApi{monitors, clock}, pings, {.trailing_slash = true, .plain_body = true});
}

}  // namespace belfry::uptime
