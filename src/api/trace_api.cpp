#include "api/trace_api.h"

#include "api/belfry/traces/routes.h"
#include "api/belfry/traces/span_groups.h"
#include "api/haystack/trace_reader.h"
#include "api/jaeger/jaeger_api.h"
#include "api/query_context.h"
#include "api/tempo/tempo_api.h"
#include "api/trace_archive.h"
#include "api/trace_memory.h"
#include "api/zipkin/zipkin_api.h"
#include "http/route_table.h"
#include "model/span_text.h"
#include "query/traceql/parser.h"

namespace belfry::api {

namespace {

http::Response any_trace(const TraceApiParts& parts, const http::Request& request) {
    return accepts_protobuf(request) ? tempo_trace(parts, request) : jaeger_trace(parts, request);
}

}  // namespace

void add_trace_apis(http::Router& router, const TraceApiParts& parts) {
    add_trace_routes(router, parts);
    add_span_group_routes(router, parts);
    add_tempo_routes(router, parts);
    add_jaeger_routes(router, parts);
    add_zipkin_routes(router, parts);
    haystack::add_trace_reader(router, parts);
    haystack::add_pages_api(router, parts);
    const http::RouteTable<TraceApiParts> rows = {
        {"GET", "/api/traces/:id", http::Access::read, any_trace},
    };
    http::add_routes(router, parts, rows);
}

Status with_trace(const TraceApiParts& parts, const http::Request& request, std::string_view id, const UseTrace& use) {
    const model::TraceId wanted = TRY(model::parse_trace_id(id));
    query::Context context = query_context(request, parts.limits, parts.clock);
    const Error missing = make_error(Code::not_found, "trace {} not found", id);
    Status used = missing;
    TRY(parts.source.find(context, wanted, [&](const model::SpanBatch& trace) {
        if (!trace.spans.empty()) used = use(trace, context);
    }));
    if (used || used.error().code != Code::not_found || parts.archive == nullptr) return used;
    used = parts.archive->find(request.identity.tenant, wanted,
                               [&](const model::SpanBatch& trace) { return use(trace, context); });
    return !used && used.error().code == Code::not_found ? missing : used;
}

uint64_t whole_trace_bytes(const traceql::Match& match, const traceql::Query&) {
    return serialized_bytes_min(match.trace.batch());
}

Status newest_traces(const TraceApiParts& parts,
                     const http::Request& request,
                     const Wanted& wanted,
                     const std::string& answer,
                     const UseMatch& use) {
    const traceql::Query query = TRY(traceql::parse(wanted.query));
    query::Context context = query_context(request, parts.limits, parts.clock);
    size_t count = 0;
    size_t charged_bytes = 0;
    Status charged;
    TRY(traceql::search(parts.source, query, {wanted.range.from_ns, wanted.range.to_ns, wanted.needs}, context,
                        [&](const traceql::Match& match) {
                            const uint64_t added_bytes = wanted.bytes_of ? wanted.bytes_of(match, query) : 0;
                            // A string that outgrows its capacity is in memory twice while it is copied.
                            const bool may_grow = answer.size() + 2 * added_bytes > answer.capacity();
                            const uint64_t reserved_bytes =
                                std::max<uint64_t>(added_bytes, may_grow ? answer.size() : 0);
                            charged = context.charge_memory(reserved_bytes);
                            if (!charged.ok()) return false;
                            use(match, query);
                            context.release_memory(reserved_bytes);
                            const size_t bytes = answer.size();
                            charged = context.charge_memory(bytes - std::exchange(charged_bytes, bytes));
                            return charged.ok() && ++count < wanted.limit;
                        }));
    return charged;
}

http::Response or_sentence(Result<http::Response> answer) {
    if (answer) return std::move(*answer);
    http::Response out = http::error_response(answer.error());
    out.content_type = "text/plain; charset=utf-8";
    out.body = answer.error().message;
    return out;
}

}  // namespace belfry::api
