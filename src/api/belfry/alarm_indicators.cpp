// The indicators that an alarm definition can start from.
#include "alarm/rules/indicators.h"
#include "api/belfry/alarm_routes.h"
#include "base/json.h"

namespace belfry::api {

http::Response list_alarm_indicators(const AlarmApiParts& /*parts*/, const http::Request& /*request*/) {
    JsonWriter json;
    json.begin_object().key("indicators").begin_array();
    for (const alarm::Indicator& one : alarm::indicators()) {
        json.begin_object().field("key", one.key).field("entity_type", one.entity_type).field("title", one.title);
        json.field("unit", one.unit).field("op", one.op).field("threshold", one.threshold).field("for_ms", one.for_ms);
        json.field("no_data", catalog::to_string(one.no_data)).field("built_in", !one.guards.empty()).end_object();
    }
    json.end_array().end_object();
    return http::json_response(json.take());
}

}  // namespace belfry::api
