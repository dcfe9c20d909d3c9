// The HTTP routes for scheduled scripts, their destinations and their presets.
#include "alarm/backtest/backtest_json.h"
#include "api/pixie/schedule_backtest.h"
#include "api/pixie/scheduler.h"
#include "api/pixie/script_request.h"
#include "api/pixie/window_run.h"
#include "base/embedded.h"
#include "base/url_secrets.h"
#include "fleet/json_fields.h"
#include "http/permission.h"
#include "http/route_table.h"

#include <algorithm>

namespace belfry::pixie {
namespace {

constexpr std::string_view PRESET_PREFIX = "preset_";
constexpr std::string_view PRESET_SUFFIX = ".pxl";

void write_schedule(JsonWriter& json,
                    const Scheduler& scheduler,
                    const Schedule& schedule,
                    const http::Identity& reader) {
    ScheduleProgress progress = scheduler.progress_of(schedule);
    // An error can quote captured text.
    if (http::holds_permission(schedule.author, http::Permission::payloads) &&
        !http::holds_permission(reader, http::Permission::payloads))
        for (ScheduleRun& run : progress.runs)
            if (!run.message.empty()) run.message = "<restricted>";
    Schedule shown = schedule;
    // A script can contain the credentials of an endpoint.
    if (!http::holds_permission(reader, http::Permission::exporting) &&
        shown.script.find("Endpoint") != std::string::npos)
        shown.script = "<restricted>";
    shown.write_settings(json.begin_object().field("id", schedule.id));
    json.key("status").begin_object().field("author", schedule.author.user).field("next_window_ms", progress.next_ms);
    progress.write_runs(json.key("runs"));
    json.end_object().end_object();
}

Result<http::Response> get_schedules(Scheduler* scheduler, const http::Request& request) {
    std::vector<Schedule> own;
    const auto all = scheduler->schedules().all();
    std::copy_if(all->begin(), all->end(), std::back_inserter(own),
                 [&](const Schedule& schedule) { return schedule.tenant == request.identity.tenant; });
    std::sort(own.begin(), own.end(), [](const Schedule& a, const Schedule& b) { return a.name < b.name; });
    JsonWriter json;
    json.begin_object().key("schedules").begin_array();
    for (const Schedule& schedule : own)
        write_schedule(json, *scheduler, schedule, request.identity);
    return http::json_response(json.end_array().end_object().take());
}

Result<http::Response> schedule_response(const Scheduler& scheduler,
                                         const http::Request& request,
                                         std::string_view id) {
    JsonWriter json;
    write_schedule(json, scheduler, TRY(scheduler.schedules().find(request.identity.tenant, id)), request.identity);
    return http::json_response(json.take());
}

Result<http::Response> get_schedule(Scheduler* scheduler, const http::Request& request) {
    return schedule_response(*scheduler, request, request.path_params.at("id"));
}

Result<http::Response> save_schedule(Scheduler* scheduler, const http::Request& request) {
    Schedule schedule = TRY(Schedule::from_request(request.body));
    const bool is_new = request.method == "POST";
    if (!is_new) schedule.id = request.path_params.at("id");
    schedule.tenant = request.identity.tenant;
    schedule.author = request.identity;
    pxl::SourcePosition position;
    if (Status checked = check_schedule_script(scheduler->parts(), schedule, position); !checked.ok())
        return compile_error_response(std::move(checked).error(), position);
    const std::string id = TRY(scheduler->save(std::move(schedule)));
    http::Response out = TRY(schedule_response(*scheduler, request, id));
    if (is_new) out.status = 201;
    return out;
}

Result<http::Response> post_schedule_backtest(Scheduler* scheduler, const http::Request& request) {
    Schedule schedule = TRY(Schedule::from_request(request.body));
    schedule.tenant = request.identity.tenant;
    schedule.author = request.identity;
    schedule.alarm = true;
    pxl::SourcePosition position;
    if (Status checked = check_schedule_script(scheduler->parts(), schedule, position); !checked.ok())
        return compile_error_response(std::move(checked).error(), position);
    const alarm::Backtest result = TRY(backtest_schedule(scheduler->parts(), schedule, request.disconnected));
    JsonWriter json;
    alarm::write_backtest(json.begin_object(), result);
    return http::json_response(json.end_object().take());
}

Result<http::Response> delete_schedule(Scheduler* scheduler, const http::Request& request) {
    TRY(scheduler->remove(request.identity.tenant, request.path_params.at("id"), request.identity.user));
    return http::empty_response();
}

Result<http::Response> get_destinations(Scheduler* scheduler, const http::Request& request) {
    JsonWriter json;
    json.begin_object().key("destinations").begin_array();
    const auto all = scheduler->destinations().all();
    for (const Destination& destination : *all) {
        if (destination.tenant != request.identity.tenant) continue;
        json.begin_object()
            .field("name", destination.name)
            .field("url", masked_url(destination.endpoint.url, UrlSecrets::path_and_query))
            .key("header_names")
            .begin_array();
        for (const auto& [name, value] : destination.endpoint.headers)
            json.string(name);
        json.end_array().end_object();
    }
    return http::json_response(json.end_array().end_object().take());
}

Result<http::Response> put_destination(Scheduler* scheduler, const http::Request& request) {
    const JsonView body = TRY(fleet::parse_object(request.body, {"url", "headers"}));
    Destination destination{.tenant = request.identity.tenant, .name = request.path_params.at("name")};
    destination.endpoint = TRY(Destination::endpoint_from(body));
    const Result<Destination> before = scheduler->destinations().find(
        destination.tenant, Destination::document_id(destination.tenant, destination.name));
    if (before.ok() && body.get("headers").is_null() && !before->endpoint.headers.empty()) {
        if (restored_url(destination.endpoint.url, before->endpoint.url, UrlSecrets::path_and_query) !=
            before->endpoint.url)
            return make_error(
                Code::invalid,
                "\"headers\" is required when the URL changes, so that secrets do not reach another server");
        destination.endpoint.headers = before->endpoint.headers;
    }
    TRY(scheduler->save_destination(destination, request.identity.user));
    return http::empty_response();
}

Result<http::Response> delete_destination(Scheduler* scheduler, const http::Request& request) {
    TRY(scheduler->remove_destination(request.identity.tenant, request.path_params.at("name"), request.identity.user));
    return http::empty_response();
}

/// A preset is an embedded script whose first line is a comment that describes it.
Result<http::Response> get_presets(Scheduler* /*scheduler*/, const http::Request& /*request*/) {
    JsonWriter json;
    json.begin_object().key("presets").begin_array();
    for (const EmbeddedFile& file : embedded_files()) {
        std::string_view name = file.name;
        if (!name.starts_with(PRESET_PREFIX) || !name.ends_with(PRESET_SUFFIX)) continue;
        const std::string_view script = embedded_file(name).value_or("# ");
        name.remove_prefix(PRESET_PREFIX.size());
        name.remove_suffix(PRESET_SUFFIX.size());
        json.begin_object().field("name", name).field("description", script.substr(2, script.find('\n') - 2));
        json.field("alarm", script.find("px.display") != std::string_view::npos).field("script", script).end_object();
    }
    return http::json_response(json.end_array().end_object().take());
}

}  // namespace

void add_schedule_routes(http::Router& router, Scheduler& scheduler) {
    constexpr http::RouteOptions CHEAP{.skips_query_queue = true};
    http::RouteTable<Scheduler*> rows = {
        {"GET", "/api/v1/pxl/schedules", "pxl.read", get_schedules, CHEAP},
        {"POST", "/api/v1/pxl/schedules", "pxl.write", save_schedule},
        {"POST", "/api/v1/pxl/schedules/backtest", "pxl.run", post_schedule_backtest},
        {"GET", "/api/v1/pxl/schedules/:id", "pxl.read", get_schedule, CHEAP},
        {"PUT", "/api/v1/pxl/schedules/:id", "pxl.write", save_schedule},
        {"DELETE", "/api/v1/pxl/schedules/:id", "pxl.write", delete_schedule},
        {"GET", "/api/v1/pxl/destinations", "pxl.read", get_destinations, CHEAP},
        {"PUT", "/api/v1/pxl/destinations/:name", "destinations.write", put_destination},
        {"DELETE", "/api/v1/pxl/destinations/:name", "destinations.write", delete_destination},
        {"GET", "/api/v1/pxl/presets", "pxl.read", get_presets, CHEAP},
    };
    http::add_routes(router, &scheduler, rows, {.plain_body = true});
}

}  // namespace belfry::pixie
