#include "api/jaeger/jaeger_api.h"

#include "api/dependencies.h"
#include "api/jaeger/envelope.h"
#include "api/jaeger/operations.h"
#include "api/jaeger/query_service.h"
#include "api/jaeger/search.h"
#include "api/jaeger/service_metrics.h"
#include "api/jaeger/third_version.h"
#include "api/jaeger/trace_json.h"
#include "api/jaeger/transform.h"
#include "api/query_context.h"
#include "api/span_filter.h"
#include "api/trace_archive.h"
#include "api/trace_memory.h"
#include "base/number.h"
#include "http/route_table.h"
#include "model/span_text.h"
#include "query/literal.h"

namespace belfry::api {
namespace {

using Answer = Result<http::Response>;
using jaeger::enveloped;
using jaeger::or_errors;
constexpr size_t LIMIT_DEFAULT = 20;
constexpr size_t LIMIT_MAX = 1'500;

Answer names(const std::vector<query::TraceSource::Seen>& seen) {
    JsonWriter json;
    json.begin_array();
    for (const auto& one : seen)
        json.string(one.name);
    json.end_array();
    return enveloped(json.take(), seen.size());
}

Answer services(const TraceApiParts& parts, const http::Request& request) {
    query::Context context = query_context(request, parts.limits, parts.clock);
    return names(TRY(parts.source.services(context, INT64_MIN, INT64_MAX)));
}

Answer operations_of_service(const TraceApiParts& parts, const http::Request& request) {
    query::Context context = query_context(request, parts.limits, parts.clock);
    return names(TRY(parts.source.operations(context, request.path_params.at("service"), INT64_MIN, INT64_MAX)));
}

Answer operations(const TraceApiParts& parts, const http::Request& request) {
    const std::string service = request.param("service").value_or("");
    if (service.empty()) return make_error(Code::invalid, "parameter 'service' is required");
    const auto found = TRY(jaeger::operations_of(parts, request, service, request.param("spanKind").value_or("")));
    JsonWriter json;
    json.begin_array();
    for (const jaeger::Operation& one : found)
        json.begin_object().field("name", one.name).field("spanKind", one.kind).end_object();
    json.end_array();
    return enveloped(json.take(), found.size());
}

/// `start` and `end` in microseconds, or the time that `lookback` names.
Result<RangeNs> range_of(const TraceApiParts& parts, const http::Request& request) {
    constexpr int64_t US_NS = 1'000;
    RangeNs out{INT64_MIN, INT64_MAX};
    if (const std::string text = request.param("lookback").value_or(""); !text.empty() && text != "custom") {
        const auto ms = parse_duration_ms(text);
        if (!ms) return make_error(Code::invalid, "unable to parse param 'lookback': {} is not a duration", text);
        out.from_ns = ns_of(parts.clock.now_ms() - *ms);
    }
    for (const std::string_view name : {"start", "end"}) {
        const std::string text = request.param(name).value_or("");
        if (text.empty()) continue;
        const auto us = parse_int(text);
        if (!us || *us < 0 || *us >= INT64_MAX / US_NS)
            return make_error(Code::invalid, "unable to parse param '{}': {} is not a timestamp in microseconds", name,
                              text);
        (name == "start" ? out.from_ns : out.to_ns) = (*us + (name == "end" ? 1 : 0)) * US_NS;
    }
    return out;
}

Result<std::string> query_of(const TraceApiParts& parts, const http::Request& request) {
    const IsEventKey is_event_key = event_keys_of(parts, request);
    SpanFilter filter;
    const std::string service = request.param("service").value_or("");
    if (service.empty()) return make_error(Code::invalid, "parameter 'service' is required");
    filter.service(service);
    if (const std::string name = request.param("operation").value_or(""); !name.empty()) filter.name(name);
    for (const auto& [name, comparison] :
         {std::pair<std::string_view, std::string_view>{"minDuration", ">="}, {"maxDuration", "<="}}) {
        const std::string text = request.param(name).value_or("");
        if (text.empty()) continue;
        const auto ns = query::parse_duration_ns(text);
        if (!ns) return make_error(Code::invalid, "unable to parse param '{}': {} is not a duration", name, text);
        filter.duration(comparison, *ns);
    }
    for (const std::string& tag : request.params("tag")) {
        const size_t colon = tag.find(':');
        if (colon == std::string::npos)
            return make_error(Code::invalid, "malformed 'tag' parameter, expecting key:value, received: {}", tag);
        filter.tag_or_log_field(tag.substr(0, colon), tag.substr(colon + 1), is_event_key);
    }
    for (const std::string& tags : request.params("tags"))
        TRY(jaeger::add_attributes(tags, "tags", is_event_key, filter));
    return validated_query(filter.query());
}

/// `raw`: times as they were sent.
Result<bool> raw_param(const http::Request& request) {
    const std::string text = request.param("raw").value_or("");
    if (text.empty() || text == "false" || text == "0") return false;
    if (text == "true" || text == "1") return true;
    return make_error(Code::invalid, "unable to parse param 'raw': {} is not a boolean", text);
}

Answer search(const TraceApiParts& parts, const http::Request& request) {
    const bool raw = TRY(raw_param(request));
    JsonWriter json;
    json.begin_array();
    size_t count = 0;
    const auto ids = request.params("traceID");
    for (const std::string& id : ids) {
        const Status found = with_trace(parts, request, id, [&](const model::SpanBatch& trace, query::Budget& budget) {
            return api::charge_serialization(budget, trace, [&] {
                jaeger::write_trace(json, trace, raw);
                ++count;
                return json.text().size();
            });
        });
        if (!found && found.error().code != Code::not_found) return found.error();
    }
    if (ids.empty()) {
        const std::string query = TRY(query_of(parts, request));
        const RangeNs range = TRY(range_of(parts, request));
        const size_t limit = TRY(limit_up_to(request, LIMIT_DEFAULT, LIMIT_MAX));
        TRY(newest_traces(parts, request, {query, range, limit, {}, api::whole_trace_bytes}, json.text(),
                          [&](const traceql::Match& match, const traceql::Query&) {
                              jaeger::write_trace(json, match.trace.batch(), raw);
                              ++count;
                          }));
    }
    json.end_array();
    return enveloped(json.take(), count);
}

Answer trace_by_id(const TraceApiParts& parts, const http::Request& request) {
    const bool raw = TRY(raw_param(request));
    JsonWriter json;
    json.begin_array();
    TRY(with_trace(parts, request, request.path_params.at("id"),
                   [&](const model::SpanBatch& trace, query::Budget& budget) {
                       return api::charge_serialization(budget, trace, [&] {
                           jaeger::write_trace(json, trace, raw);
                           return json.text().size();
                       });
                   }));
    json.end_array();
    return enveloped(json.take(), 1);
}

Answer dependency_list(const TraceApiParts& parts, const http::Request& request) {
    auto found = TRY(dependencies(parts, request, TRY(lookback_params(parts, request))));
    const std::string service = request.param("service").value_or("");
    if (!service.empty())
        std::erase_if(found, [&](const Dependency& one) { return one.parent != service && one.child != service; });
    JsonWriter json;
    json.begin_array();
    for (const Dependency& one : found)
        json.begin_object()
            .field("parent", one.parent)
            .field("child", one.child)
            .field("callCount", one.calls)
            .end_object();
    json.end_array();
    return enveloped(json.take(), found.size());
}

Result<const TraceArchive*> archive_of(const TraceApiParts& parts) {
    if (parts.archive == nullptr) return make_error(Code::unavailable, "the trace archive is not available");
    return parts.archive;
}

Answer archive_trace(const TraceApiParts& parts, const http::Request& request) {
    const TraceArchive* const archive = TRY(archive_of(parts));
    TRY(with_trace(parts, request, request.path_params.at("id"), [&](const model::SpanBatch& trace, query::Budget&) {
        return archive->keep(request.identity.tenant, trace, request.identity.user);
    }));
    return enveloped("[]", 0);
}

Answer remove_archived(const TraceApiParts& parts, const http::Request& request) {
    const model::TraceId id = TRY(model::parse_trace_id(request.path_params.at("id")));
    TRY(TRY(archive_of(parts))->remove(request.identity.tenant, id, request.identity.user));
    return enveloped("[]", 0);
}

}  // namespace

http::Response jaeger_trace(const TraceApiParts& parts, const http::Request& request) {
    return or_errors(trace_by_id(parts, request));
}

void add_jaeger_routes(http::Router& router, const TraceApiParts& parts) {
    using http::Access;
    const http::RouteTable<TraceApiParts> rows = {
        {"GET", "/api/services", Access::read, services},
        {"GET", "/api/services/:service/operations", Access::read, operations_of_service},
        {"GET", "/api/operations", Access::read, operations},
        {"GET", "/api/traces", Access::read, search},
        {"GET", "/api/dependencies", Access::read, dependency_list},
        {"GET", "/api/metrics/latencies", Access::read, jaeger::latencies},
        {"GET", "/api/metrics/calls", Access::read, jaeger::call_rates},
        {"GET", "/api/metrics/errors", Access::read, jaeger::error_rates},
        {"GET", "/api/metrics/minstep", Access::read, jaeger::smallest_step},
        {"POST", "/api/archive/:id", Access::ingest, archive_trace},
        {"DELETE", "/api/archive/:id", "telemetry.delete", remove_archived},
        {"POST", "/api/transform", Access::read, jaeger::transform, {.plain_body = true}},
    };
    http::add_routes(router, parts, rows,
                     {.also_below = "/jaeger", .refuse = [](const Error& error) { return or_errors(error); }});
    const http::RouteTable<TraceApiParts> below_jaeger = {
        {"GET", "/jaeger/api/traces/:id", Access::read, jaeger_trace},
    };
    http::add_routes(router, parts, below_jaeger);
    jaeger::add_third_version(router, parts);
    jaeger::add_query_services(router, parts);
}

}  // namespace belfry::api
