// The route behind the flame graph of many traces.
#include "query/analysis/call_tree.h"

#include "api/belfry/traces/trace_list.h"
#include "api/query_context.h"
#include "model/span_text.h"
#include "query/traceql/parser.h"

namespace belfry::api {
namespace {

using analysis::CallTree;

void write_calls(JsonWriter& json, const CallTree& tree) {
    json.begin_array();
    for (const CallTree::Call& call : tree.calls())
        json.begin_object()
            .field("parent", call.parent == CallTree::NONE ? int64_t{-1} : int64_t{call.parent})
            .field("service", call.service)
            .field("name", call.name)
            .field("count", call.count)
            .field("errors", call.errors)
            .field("self_ms", ms_of(call.self_ns))
            .field("critical_ms", ms_of(call.critical_ns))
            .field("longest_ms", ms_of(call.longest_ns))
            .field("trace", model::hex_of(call.trace))
            .field("span", model::hex_of(call.span))
            .end_object();
    json.end_array();
}

}  // namespace

Result<http::Response> trace_calls(const TraceApiParts& parts, const http::Request& request) {
    const std::string text = request.param("q").value_or("");
    const traceql::Query query = TRY(traceql::parse(text.empty() ? "{}" : text));
    const RangeNs range = TRY(range_ns_params(request));
    query::Context context = query_context(request, parts.limits, parts.clock);
    CallTree calls;
    uint64_t charged_bytes = 0;
    int64_t complete_from_ns = range.from_ns;
    Status charged;
    TRY(traceql::search(parts.source, query, {range.from_ns, range.to_ns, traceql::only_services()}, context,
                        [&](const traceql::Match& match) {
                            calls.add(match.trace);
                            charged =
                                context.charge_memory(calls.bytes() - std::exchange(charged_bytes, calls.bytes()));
                            if (!charged.ok()) return false;
                            if (context.elapsed_ms() < COUNTING_MS) return true;
                            complete_from_ns = std::clamp(match.trace.start_ns(), range.from_ns, range.to_ns);
                            return false;
                        }));
    TRY(std::move(charged));
    JsonWriter json;
    json.begin_object()
        .field("traces", calls.traces())
        .field("complete_from_ms", ms_of(complete_from_ns))
        .field("left_out", calls.left_out())
        .key("calls");
    write_calls(json, calls);
    json.end_object();
    return http::json_response(json.take());
}

}  // namespace belfry::api
