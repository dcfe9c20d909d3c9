#include "api/tempo/mcp.h"

#include "api/mcp/transport.h"
#include "api/otlp_json.h"
#include "api/query_context.h"
#include "api/tempo/metrics.h"
#include "api/tempo/search.h"
#include "api/tempo/tag_values.h"
#include "api/tempo/tags.h"
#include "api/trace_memory.h"

namespace belfry::tempo {
namespace {

using api::TraceApiParts;
using Answer = Result<http::Response>;

constexpr std::string_view LANGUAGE =
    R"({ span.http.status_code >= 500 && resource.service.name = "shop" } finds traces with a span that matches every condition.
Attributes: span.a, resource.a, event.a, link.a, instrumentation.a; .a is the span's or its resource's.
Fields: name, kind, status (error, ok, unset), duration, statusMessage, rootName, rootServiceName, traceDuration, childCount.
Operators: = != < <= > >= =~ !~ && || ! and + - * / % ^; durations are 10ms, 1.5s, 2m; a = nil matches a missing attribute.
Spanset operators: {a} && {b}, {a} || {b}; {a} > {b} children, {a} >> {b} descendants, {a} ~ {b} siblings.
Pipeline stages after |: count() > 2, avg(duration) > 1s, min, max, sum; by(resource.service.name); select(span.http.url).
Metrics end with rate(), count_over_time(), min_over_time(duration), max_over_time, avg_over_time, sum_over_time,
quantile_over_time(duration, 0.5, 0.99), histogram_over_time(duration), each with by(span.http.route), | topk(5).
Example: { status = error } | rate() by(resource.service.name))";

Answer language(const TraceApiParts&, const http::Request&) {
    http::Response out;
    out.body = LANGUAGE;
    return out;
}

Answer whole_trace(const TraceApiParts& parts, const http::Request& request) {
    JsonWriter json;
    json.begin_object().key("resourceSpans").begin_array();
    TRY(with_trace(parts, request, request.param("trace_id").value_or(""),
                   [&](const model::SpanBatch& trace, query::Budget& budget) {
                       return api::charge_serialization(budget, trace, [&] {
                           append_resource_spans(json, trace, api::OtlpJson::standard);
                           return json.text().size();
                       });
                   }));
    json.end_array().end_object();
    return http::json_response(json.take());
}

struct Tool {
    std::string_view name;
    std::string_view description;
    std::vector<api::mcp::Argument> arguments;
    Answer (*run)(const TraceApiParts& parts, const http::Request& request);
    bool in_range = false;  // of time; the last hour without start and end
};

const std::vector<Tool>& tools() {
    constexpr std::string_view QUERY = "query";
    using api::mcp::END;
    using api::mcp::START;
    static const std::vector<Tool> all = {
        {"traceql-search",
         "Find traces with a TraceQL query.",
         {{QUERY, "q", "A TraceQL query: { status = error }", true}, START, END},
         search,
         true},
        {"traceql-metrics-instant",
         "Run an instant TraceQL metrics query: one value per series over the whole range. Sufficient for most "
         "questions.",
         {{QUERY, "q", "{ status = error } | count_over_time()", true}, START, END},
         query_instant,
         true},
        {"traceql-metrics-range",
         "Run a TraceQL metrics range query: the values of each series over time.",
         {{QUERY, "q", "{} | rate() by(resource.service.name)", true}, START, END},
         query_range,
         true},
        {"get-trace",
         "Get all spans of a trace as OTLP JSON.",
         {{"trace_id", "trace_id", "The trace ID, in hex.", true}},
         whole_trace},
        {"get-attribute-names",
         "List the attributes and intrinsics available in queries.",
         {{"scope", "scope", "Filter by scope: span, resource, event, link, instrumentation or intrinsic."}},
         scoped_tags},
        {"get-attribute-values",
         "List the values of an attribute, most frequent first.",
         {{"name", "tag", "The attribute name with its scope, such as resource.service.name", true},
          {"filter-query", "q", "Only include spans that match this query, such as { status = error }"}},
         typed_tag_values},
        {"docs-traceql",
         "Get a one-page TraceQL syntax reference.",
         {{"name", "name", "basic, aggregates, structural or metrics; all return the same page."}},
         language},
    };
    return all;
}

Result<std::string> run(const TraceApiParts& parts,
                        const http::Request& request,
                        const Tool& tool,
                        http::Params given) {
    if (tool.in_range) TRY(api::mcp::resolve_range(given, parts.clock.now_ms()));
    http::Request asked = api::subrequest_of(request);
    if (const auto tag = given.get("tag")) asked.path_params["tag"] = *tag;
    asked.query = std::move(given);
    return TRY(tool.run(parts, asked)).body;
}

}  // namespace

Answer mcp(const TraceApiParts& parts, const http::Request& request) {
    std::vector<api::mcp::Tool> bound;
    for (const Tool& tool : tools())
        bound.push_back({tool.name, tool.description, tool.arguments,
                         [&](http::Params given) { return run(parts, request, tool, std::move(given)); }});
    return api::mcp::respond(bound, request);
}

}  // namespace belfry::tempo
