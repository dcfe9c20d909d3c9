#include "api/belfry/traces/routes.h"

#include "api/belfry/traces/one_trace.h"
#include "api/belfry/traces/trace_list.h"
#include "api/query_context.h"
#include "base/json.h"
#include "http/route_table.h"

namespace belfry::api {
namespace {

using Answer = Result<http::Response>;

using Seen = std::vector<query::TraceSource::Seen>;

Answer seen_response(std::string_view key, const Seen& rows) {
    JsonWriter json;
    json.begin_object().key(key).begin_array();
    for (const auto& row : rows)
        json.begin_object().field("name", row.name).field("spans", row.spans).end_object();
    json.end_array().end_object();
    return http::json_response(json.take());
}

Result<query::AttributeScope> scope_param(const http::Request& request) {
    static constexpr std::string_view NAMES[] = {"any", "span", "resource", "event", "link", "instrumentation"};
    const std::string text = request.param("scope").value_or("any");
    for (size_t i = 0; i < std::size(NAMES); ++i)
        if (text == NAMES[i]) return static_cast<query::AttributeScope>(i);
    return make_error(Code::invalid, "scope must be any, span, resource, event, link or instrumentation, not {}", text);
}

Answer services(const TraceApiParts& parts, const http::Request& request) {
    const RangeNs range = TRY(range_ns_params(request));
    query::Context context = query_context(request, parts.limits, parts.clock);
    return seen_response("services", TRY(parts.source.services(context, range.from_ns, range.to_ns)));
}

Answer operations(const TraceApiParts& parts, const http::Request& request) {
    const RangeNs range = TRY(range_ns_params(request));
    const auto service = request.param("service");
    if (!service) return make_error(Code::invalid, "listing operations requires a service: ?service=NAME");
    query::Context context = query_context(request, parts.limits, parts.clock);
    return seen_response("operations", TRY(parts.source.operations(context, *service, range.from_ns, range.to_ns)));
}

Answer attributes(const TraceApiParts& parts, const http::Request& request) {
    const RangeNs range = TRY(range_ns_params(request));
    const query::AttributeScope scope = TRY(scope_param(request));
    query::Context context = query_context(request, parts.limits, parts.clock);
    return seen_response("attributes", TRY(parts.source.keys(context, scope, range.from_ns, range.to_ns)));
}

Answer values(const TraceApiParts& parts, const http::Request& request) {
    const RangeNs range = TRY(range_ns_params(request));
    const query::AttributeScope scope = TRY(scope_param(request));
    const std::string& key = request.path_params.at("key");
    query::Context context = query_context(request, parts.limits, parts.clock);
    return seen_response("values", TRY(parts.source.values(context, scope, key, range.from_ns, range.to_ns)));
}

}  // namespace

void add_trace_routes(http::Router& router, const TraceApiParts& parts) {
    using http::Access;
    constexpr http::RouteOptions AS_QUERY = {.warnings = http::WarningField::always};
    const http::RouteTable<TraceApiParts> rows = {
        {"GET", "/api/v1/belfry/traces", Access::read, list_traces, AS_QUERY},
        {"GET", "/api/v1/belfry/traces/spans", Access::read, list_spans, AS_QUERY},
        {"GET", "/api/v1/belfry/traces/overview", Access::read, trace_overview, AS_QUERY},
        {"GET", "/api/v1/belfry/traces/calls", Access::read, trace_calls, AS_QUERY},
        {"GET", "/api/v1/belfry/traces/graph", Access::read, operation_graph, AS_QUERY},
        {"GET", "/api/v1/belfry/traces/difference", Access::read, trace_difference, AS_QUERY},
        {"GET", "/api/v1/belfry/traces/services", Access::read, services, AS_QUERY},
        {"GET", "/api/v1/belfry/traces/operations", Access::read, operations, AS_QUERY},
        {"GET", "/api/v1/belfry/traces/attributes", Access::read, attributes, AS_QUERY},
        {"GET", "/api/v1/belfry/traces/attributes/:key/values", Access::read, values, AS_QUERY},
        {"GET", "/api/v1/belfry/traces/:id", Access::read, one_trace, AS_QUERY},
        {"GET", "/api/v1/belfry/traces/:id/events", Access::read, trace_events, AS_QUERY},
        {"GET", "/api/v1/belfry/traces/:id/find", Access::read, find_in_trace, AS_QUERY},
    };
    http::add_routes(router, parts, rows);
}

}  // namespace belfry::api
