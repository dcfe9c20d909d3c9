#include "api/jaeger/third_version.h"

#include "api/dependencies.h"
#include "api/jaeger/operations.h"
#include "api/jaeger/search.h"
#include "api/jaeger/summary.h"
#include "api/otlp_json.h"
#include "api/query_context.h"
#include "api/trace_memory.h"
#include "api/unique_span_ids.h"
#include "http/route_table.h"

namespace belfry::jaeger {
namespace {

using api::TraceApiParts;
using Answer = Result<http::Response>;

http::Response or_error(Answer answer) {
    if (answer) return std::move(*answer);
    http::Response out = http::error_response(answer.error());
    JsonWriter json;
    json.begin_object()
        .key("error")
        .begin_object()
        .field("httpCode", out.status)
        .field("message", answer.error().message)
        .end_object()
        .end_object();
    out.body = json.take();
    return out;
}

Answer services(const TraceApiParts& parts, const http::Request& request) {
    JsonWriter json;
    json.begin_object().key("services").begin_array();
    query::Context context = api::query_context(request, parts.limits, parts.clock);
    for (const auto& one : TRY(parts.source.services(context, INT64_MIN, INT64_MAX)))
        json.string(one.name);
    json.end_array().end_object();
    return http::json_response(json.take());
}

Answer operations(const TraceApiParts& parts, const http::Request& request) {
    JsonWriter json;
    json.begin_object().key("operations").begin_array();
    for (const Operation& one :
         TRY(operations_of(parts, request, any_param(request, "service"), any_param(request, "spanKind"))))
        json.begin_object()
            .field("name", one.name)
            .field("spanKind", one.kind.empty() ? "internal" : one.kind)  // never empty in this version
            .end_object();
    json.end_array().end_object();
    return http::json_response(json.take());
}

void append_trace(JsonWriter& json, const model::SpanBatch& trace) {
    model::SpanBatch copy;
    append_resource_spans(json, api::with_unique_span_ids(trace, copy), api::OtlpJson::standard);
}

Answer trace_by_id(const TraceApiParts& parts, const http::Request& request) {
    JsonWriter json;
    json.begin_object().key("result").begin_object().key("resourceSpans").begin_array();
    TRY(with_trace(parts, request, request.path_params.at("id"),
                   [&](const model::SpanBatch& trace, query::Budget& budget) {
                       return api::charge_serialization(budget, trace, [&] {
                           append_trace(json, trace);
                           return json.text().size();
                       });
                   }));
    json.end_array().end_object().end_object();
    return http::json_response(json.take());
}

Answer search(const TraceApiParts& parts, const http::Request& request) {
    const Search wanted = TRY(search_params(request, api::event_keys_of(parts, request)));
    bool found = false;
    JsonWriter json;
    json.begin_object().key("result").begin_object().key("resourceSpans").begin_array();
    TRY(newest_traces(parts, request, {wanted.query, wanted.range, wanted.depth, {}, api::whole_trace_bytes},
                      json.text(), [&](const traceql::Match& match, const traceql::Query&) {
                          found = true;
                          append_trace(json, match.trace.batch());
                      }));
    if (!found) return make_error(Code::not_found, "No traces found");
    json.end_array().end_object().end_object();
    return http::json_response(json.take());
}

Answer summaries(const TraceApiParts& parts, const http::Request& request) {
    const Search wanted = TRY(search_params(request, api::event_keys_of(parts, request)));
    JsonWriter json;
    json.begin_object().key("summaries").begin_array();
    TRY(newest_traces(
        parts, request, {wanted.query, wanted.range, wanted.depth}, json.text(),
        [&](const traceql::Match& match, const traceql::Query&) { write_json(summary_of(match.trace), json); }));
    json.end_array().end_object();
    return http::json_response(json.take());
}

Answer dependency_list(const TraceApiParts& parts, const http::Request& request) {
    api::RangeNs range{0, INT64_MAX};
    TRY(time_param(request, "startTime", range.from_ns));
    TRY(time_param(request, "endTime", range.to_ns));
    JsonWriter json;
    json.begin_object().key("dependencies").begin_array();
    for (const api::Dependency& one : TRY(dependencies(parts, request, range)))
        json.begin_object()
            .field("parent", one.parent)
            .field("child", one.child)
            .field("callCount", std::to_string(one.calls))  // 64 bits are text in JSON
            .end_object();
    json.end_array().end_object();
    return http::json_response(json.take());
}

}  // namespace

void add_third_version(http::Router& router, const TraceApiParts& parts) {
    using http::Access;
    const http::RouteTable<TraceApiParts> rows = {
        {"GET", "/api/v3/services", Access::read, services},
        {"GET", "/api/v3/operations", Access::read, operations},
        {"GET", "/api/v3/traces", Access::read, search},
        {"GET", "/api/v3/traces/:id", Access::read, trace_by_id},
        {"GET", "/api/v3/trace-summaries", Access::read, summaries},
        {"GET", "/api/v3/dependencies", Access::read, dependency_list},
    };
    http::add_routes(router, parts, rows,
                     {.also_below = "/jaeger", .refuse = [](const Error& error) { return or_error(error); }});
}

}  // namespace belfry::jaeger
