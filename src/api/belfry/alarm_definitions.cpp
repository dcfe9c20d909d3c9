// Alarm definitions.
#include "api/belfry/alarm_json.h"
#include "api/belfry/alarm_routes.h"
#include "api/belfry/kinds.h"
#include "http/route_table.h"
#include "resource/adapter.h"

namespace belfry::api {
namespace {

using Definition = alarm::Definitions::Ptr;
using CountsById = std::map<std::string, StateCounts, std::less<>>;

CountsById counts_by_definition(const AlarmApiParts& parts, const std::string& tenant) {
    CountsById out;
    for (const alarm::AlarmPtr& a : parts.store.alarms(tenant))
        ++out[a->definition_id][static_cast<size_t>(a->state)];
    return out;
}

void write_one(JsonWriter& json, const AlarmApiParts& parts, const Definition& d, const CountsById& counts) {
    const auto found = counts.find(d->id);
    const auto parsed = parts.definitions.parse(d->language, d->expression);
    write_definition(json, *d, found == counts.end() ? StateCounts{} : found->second, parsed.ok() ? &*parsed : nullptr,
                     parts.error_of(d->id));
}

http::Response answer(const AlarmApiParts& parts, const Result<Definition>& definition, int status = 200) {
    if (!definition.ok()) return http::error_response(definition.error());
    JsonWriter json;
    write_one(json, parts, *definition, counts_by_definition(parts, (*definition)->tenant));
    http::Response response = http::json_response(json.take());
    response.status = status;
    return response;
}

http::Response list(const AlarmApiParts& parts, const http::Request& request) {
    const CountsById counts = counts_by_definition(parts, request.identity.tenant);
    JsonWriter json;
    json.begin_object().key("definitions").begin_array();
    for (const Definition& d : parts.definitions.list(request.identity.tenant))
        write_one(json, parts, d, counts);
    json.end_array().end_object();
    return http::json_response(json.take());
}

http::Response read(const AlarmApiParts& parts, const http::Request& request) {
    return answer(parts, parts.definitions.find(request.identity.tenant, path_id(request)));
}

Result<http::Response> save(const AlarmApiParts& parts, const http::Request& request) {
    const auto saved = TRY(resource::save_body(parts.definitions.changes(), alarm_kind(parts.definitions), request));
    return answer(parts, parts.definitions.find(saved.tenant, saved.id), request.method == "POST" ? 201 : 200);
}

Result<http::Response> remove(const AlarmApiParts& parts, const http::Request& request) {
    return resource::remove_response(parts.definitions.changes(), alarm_kind(parts.definitions), request);
}

}  // namespace

void add_alarm_definition_routes(http::Router& router, const AlarmApiParts& parts) {
    using http::Access;
    const http::RouteTable<AlarmApiParts> rows = {
        {"GET", "/api/v1/belfry/alarm-definitions", Access::read, list},
        {"POST", "/api/v1/belfry/alarm-definitions", "alarms.write", save, {.fields = "alarm-definitions"}},
        {"GET", "/api/v1/belfry/alarm-definitions/:id", Access::read, read},
        {"PUT", "/api/v1/belfry/alarm-definitions/:id", "alarms.write", save, {.fields = "alarm-definitions"}},
        {"DELETE", "/api/v1/belfry/alarm-definitions/:id", "alarms.write", remove, {.fields = "alarm-definitions"}},
    };
    http::add_routes(router, parts, rows);
}

}  // namespace belfry::api
