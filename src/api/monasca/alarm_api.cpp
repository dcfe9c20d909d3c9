#include "api/monasca/alarm_api.h"

#include "api/monasca/monasca_api.h"
#include "api/monasca/page.h"
#include "http/route_table.h"
#include "http/titled_error.h"

namespace belfry::api::monasca {

using http::Access;

void AlarmApi::add_routes(http::Router& router) {
    const http::RouteTable<const AlarmApi*> rows = {
        {"POST", "/monasca/v2.0/alarm-definitions", "alarms.write", &AlarmApi::create_definition},
        {"GET", "/monasca/v2.0/alarm-definitions", Access::read, &AlarmApi::list_definitions},
        {"GET", "/monasca/v2.0/alarm-definitions/:id", Access::read, &AlarmApi::show_definition},
        {"PUT", "/monasca/v2.0/alarm-definitions/:id", "alarms.write", &AlarmApi::replace_definition},
        {"PATCH", "/monasca/v2.0/alarm-definitions/:id", "alarms.write", &AlarmApi::change_definition},
        {"DELETE", "/monasca/v2.0/alarm-definitions/:id", "alarms.write", &AlarmApi::remove_definition},
        {"GET", "/monasca/v2.0/alarms", Access::read, &AlarmApi::list_alarms},
        {"GET", "/monasca/v2.0/alarms/count", Access::read, &AlarmApi::count_alarms},
        {"GET", "/monasca/v2.0/alarms/state-history", Access::read, &AlarmApi::history},
        {"GET", "/monasca/v2.0/alarms/:id", Access::read, &AlarmApi::show_alarm},
        {"PUT", "/monasca/v2.0/alarms/:id", "alarms.write", &AlarmApi::replace_alarm},
        {"PATCH", "/monasca/v2.0/alarms/:id", "alarms.write", &AlarmApi::change_alarm},
        {"DELETE", "/monasca/v2.0/alarms/:id", "alarms.write", &AlarmApi::remove_alarm},
        {"GET", "/monasca/v2.0/alarms/:id/state-history", Access::read, &AlarmApi::history_of_alarm},
        {"POST", "/monasca/v2.0/notification-methods", "notifications.write", &AlarmApi::create_method},
        {"GET", "/monasca/v2.0/notification-methods", Access::read, &AlarmApi::list_methods},
        {"GET", "/monasca/v2.0/notification-methods/types", Access::read, &AlarmApi::method_types},
        {"GET", "/monasca/v2.0/notification-methods/:id", Access::read, &AlarmApi::show_method},
        {"PUT", "/monasca/v2.0/notification-methods/:id", "notifications.write", &AlarmApi::replace_method},
        {"PATCH", "/monasca/v2.0/notification-methods/:id", "notifications.write", &AlarmApi::change_method},
        {"DELETE", "/monasca/v2.0/notification-methods/:id", "notifications.write", &AlarmApi::remove_method},
    };
    http::add_routes(router, this, rows, STYLE);
}

std::string id_param(const http::Request& request) {
    const auto found = request.path_params.find("id");
    return found == request.path_params.end() ? "" : found->second;
}

std::string list_address(const http::Request& request, std::string_view id) {
    std::string out = address_of(request);
    while (out.ends_with('/'))
        out.pop_back();
    if (!id.empty()) out.resize(out.rfind('/'));
    return out;
}

Result<JsonView> read_body(const http::Request& request) {
    JsonView body = TRY(JsonView::parse(request.body));
    if (!body.is_object()) return make_error(Code::invalid, "the body is not a JSON object");
    return body;
}

http::Response bad_body(const Error& error) {
    return http::titled_error(400, error.message);
}

}  // namespace belfry::api::monasca
