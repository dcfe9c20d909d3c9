#include "api/jaeger/query_service.h"

#include "api/dependencies.h"
#include "api/jaeger/operations.h"
#include "api/jaeger/search.h"
#include "api/jaeger/summary.h"
#include "api/jaeger/trace_proto.h"
#include "api/query_context.h"
#include "api/trace_memory.h"
#include "api/unique_span_ids.h"
#include "codec/otlp_spans.h"
#include "codec/protobuf.h"
#include "http/grpc.h"
#include "model/span_text.h"

namespace belfry::jaeger {
namespace {

using api::TraceApiParts;
using codec::ProtoReader;
using codec::ProtoWriter;
using http::GrpcReply;
using http::write_grpc_frame;
using Answer = Result<GrpcReply>;

constexpr size_t PART_BYTES = 1 << 20;  // clients take messages of 4 MiB
constexpr http::GrpcLimits LIMITS{.message_bytes_max = 1 << 20, .ratio_max = 1'000, .body_bytes_max = 1 << 20};

/// Appends the spans of a trace to a stream of answers, in messages of about PART_BYTES.
using AppendTrace = void (*)(const model::SpanBatch& trace, std::string& stream);

/// SpansResponseChunk: 1 spans*.
void append_second_version(const model::SpanBatch& stored, std::string& stream) {
    model::SpanBatch copy;
    const model::SpanBatch& trace = api::with_unique_span_ids(stored, copy);
    std::string message;
    std::string one;
    for (const model::Span& span : trace.spans) {
        one.clear();
        encode_span(trace, span, one);
        ProtoWriter(message).bytes(1, one);
        if (message.size() < PART_BYTES) continue;
        stream += write_grpc_frame(message);
        message.clear();
    }
    if (!message.empty()) stream += write_grpc_frame(message);
}

/// OpenTelemetry's TracesData.
void append_third_version(const model::SpanBatch& stored, std::string& stream) {
    model::SpanBatch copy;
    const model::SpanBatch& trace = api::with_unique_span_ids(stored, copy);
    model::SpanBatch part = trace;
    for (size_t begin = 0; begin < trace.spans.size();) {
        part.spans.clear();
        for (uint64_t bytes = 0; begin < trace.spans.size() && bytes < PART_BYTES; ++begin) {
            part.spans.push_back(trace.spans[begin]);
            bytes += codec::otlp_span_bytes(trace, trace.spans[begin]);
        }
        std::string message;
        codec::encode_otlp_spans(part, message);
        stream += write_grpc_frame(message);
    }
}

GrpcReply streamed(std::string stream) {
    GrpcReply out;
    out.body = std::move(stream);
    out.framed = true;
    return out;
}

/// One field of a request that is bytes; "" when it is missing.
Result<std::string_view> bytes_field(std::string_view message, uint32_t number) {
    std::string_view out;
    ProtoReader fields(message);
    while (fields.next())
        if (fields.field() == number) out = fields.bytes();
    if (!fields.ok()) return make_error(Code::invalid, "malformed message");
    return out;
}

/// The id is bytes in the second version and text in the third.
template <AppendTrace append, bool text_id>
Answer get_trace(const TraceApiParts& parts, const http::Request& request, std::string_view message) {
    std::string id(TRY(bytes_field(message, 1)));
    if (!text_id) {
        model::TraceId bytes{};
        if (id.empty() || id.size() > bytes.size())
            return make_error(Code::invalid, "invalid trace_id length: {} bytes", id.size());
        std::copy(id.begin(), id.end(), bytes.end() - static_cast<std::ptrdiff_t>(id.size()));
        id = model::hex_of(bytes);
    }
    std::string stream;
    TRY(with_trace(parts, request, id, [&](const model::SpanBatch& trace, query::Budget& budget) {
        return api::charge_serialization(budget, trace, [&] {
            append(trace, stream);
            return stream.size();
        });
    }));
    return streamed(std::move(stream));
}

/// FindTracesRequest: 1 query.
template <AppendTrace append>
Answer find_traces(const TraceApiParts& parts, const http::Request& request, std::string_view message) {
    const Search wanted = TRY(search_message(TRY(bytes_field(message, 1)), api::event_keys_of(parts, request)));
    std::string stream;
    TRY(newest_traces(
        parts, request, {wanted.query, wanted.range, wanted.depth, {}, api::whole_trace_bytes}, stream,
        [&](const traceql::Match& match, const traceql::Query&) { append(match.trace.batch(), stream); }));
    return streamed(std::move(stream));
}

/// FindTraceSummariesRequest: 1 query. FindTraceSummariesResponse: 1 summaries*.
Answer find_summaries(const TraceApiParts& parts, const http::Request& request, std::string_view message) {
    const Search wanted = TRY(search_message(TRY(bytes_field(message, 1)), api::event_keys_of(parts, request)));
    std::string stream;
    std::string part;
    TRY(newest_traces(parts, request, {wanted.query, wanted.range, wanted.depth}, stream,
                      [&](const traceql::Match& match, const traceql::Query&) {
                          ProtoWriter(part).bytes(1, encode(summary_of(match.trace)));
                          if (part.size() < PART_BYTES) return;
                          stream += write_grpc_frame(part);
                          part.clear();
                      }));
    if (!part.empty()) stream += write_grpc_frame(part);
    return streamed(std::move(stream));
}

/// GetServicesResponse: 1 services*.
Answer get_services(const TraceApiParts& parts, const http::Request& request, std::string_view) {
    GrpcReply out;
    query::Context context = api::query_context(request, parts.limits, parts.clock);
    for (const auto& one : TRY(parts.source.services(context, INT64_MIN, INT64_MAX)))
        ProtoWriter(out.body).bytes(1, one.name);
    return out;
}

/// GetOperationsRequest: 1 service   2 span_kind. Operation: 1 name   2 span_kind. They are field 2 of the second version's
/// answer, behind names alone, and field 1 of the third's.
template <uint32_t field>
Answer get_operations(const TraceApiParts& parts, const http::Request& request, std::string_view message) {
    const std::string_view service = TRY(bytes_field(message, 1));
    GrpcReply out;
    for (const Operation& one : TRY(operations_of(parts, request, service, TRY(bytes_field(message, 2))))) {
        std::string operation;
        ProtoWriter(operation).bytes(1, one.name);
        ProtoWriter(operation).bytes(2, one.kind);
        if (field == 2) ProtoWriter(out.body).bytes(1, one.name);
        ProtoWriter(out.body).bytes(field, operation);
    }
    return out;
}

/// GetDependenciesRequest: 1 start_time   2 end_time. The answer's field 1: 1 parent   2 child   3 call_count.
Answer get_dependencies(const TraceApiParts& parts, const http::Request& request, std::string_view message) {
    api::RangeNs range{0, INT64_MAX};
    for (const auto& [field, time] : {std::pair<uint32_t, int64_t*>{1, &range.from_ns}, {2, &range.to_ns}}) {
        const std::string_view given = TRY(bytes_field(message, field));
        if (given.empty()) continue;
        const auto ns = ns_of_message(given);
        if (!ns) return make_error(Code::invalid, "malformed time");
        *time = *ns;
    }
    GrpcReply out;
    for (const api::Dependency& one : TRY(dependencies(parts, request, range))) {
        std::string link;
        ProtoWriter writer(link);
        writer.bytes(1, one.parent);
        writer.bytes(2, one.child);
        writer.varint(3, one.calls);
        ProtoWriter(out.body).bytes(1, link);
    }
    return out;
}

struct Method {
    std::string_view path;
    Answer (*answer)(const TraceApiParts& parts, const http::Request& request, std::string_view message);
};
constexpr Method METHODS[] = {
    {"/jaeger.api_v2.QueryService/GetTrace", get_trace<append_second_version, false>},
    {"/jaeger.api_v2.QueryService/FindTraces", find_traces<append_second_version>},
    {"/jaeger.api_v2.QueryService/GetServices", get_services},
    {"/jaeger.api_v2.QueryService/GetOperations", get_operations<2>},
    {"/jaeger.api_v2.QueryService/GetDependencies", get_dependencies},
    {"/jaeger.api_v3.QueryService/GetTrace", get_trace<append_third_version, true>},
    {"/jaeger.api_v3.QueryService/FindTraces", find_traces<append_third_version>},
    {"/jaeger.api_v3.QueryService/FindTraceSummaries", find_summaries},
    {"/jaeger.api_v3.QueryService/GetServices", get_services},
    {"/jaeger.api_v3.QueryService/GetOperations", get_operations<1>},
    {"/jaeger.api_v3.QueryService/GetDependencies", get_dependencies},
};

}  // namespace

void add_query_services(http::Router& router, const TraceApiParts& parts) {
    for (const Method& method : METHODS)
        add_grpc_method(
            router, std::string(method.path), http::Access::read,
            [parts, answer = method.answer](const http::Request& request, std::string_view message) {
                Answer reply = answer(parts, request, message);
                return reply ? std::move(*reply)
                             : GrpcReply::refuse(http::grpc_code(reply.error()), reply.error().message);
            },
            LIMITS);
}

}  // namespace belfry::jaeger
