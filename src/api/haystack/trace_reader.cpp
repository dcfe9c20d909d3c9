#include "api/haystack/trace_reader.h"

#include "api/query_context.h"
#include "api/span_filter.h"
#include "api/trace_memory.h"
#include "base/ascii.h"
#include "codec/protobuf.h"
#include "http/grpc.h"
#include "model/span_text.h"
#include "model/text_id.h"
#include "query/traceql/parser.h"

namespace belfry::haystack {
namespace {

using api::TraceApiParts;
using codec::ProtoReader;
using codec::ProtoWriter;
using query::AttributeScope;

constexpr int64_t US_NS = 1'000;
constexpr int64_t TRACES_DEFAULT = 25;
constexpr int64_t TRACES_MAX = 1'500;
constexpr int64_t COUNTS_MAX = 11'000;  // as of points of a query

/// Microseconds as nanoseconds; what does not fit is the begin or end of time.
int64_t ns_of(int64_t us) {
    int64_t out = 0;
    if (__builtin_mul_overflow(us, US_NS, &out)) return us < 0 ? INT64_MIN : INT64_MAX;
    return out;
}

Result<api::RangeNs> range_of(const Search& search) {
    if (search.from_us <= 0 || search.to_us < search.from_us)
        return make_error(Code::invalid, "a search requires a start and an end, as Unix timestamps in microseconds");
    return api::RangeNs{ns_of(search.from_us), ns_of(search.to_us)};
}

using Matched = std::function<Result<bool>(const traceql::Match& match, query::Budget& budget)>;

Status for_each_match(const TraceApiParts& parts,
                      const http::Request& request,
                      const Search& search,
                      const Matched& use) {
    const api::RangeNs range = TRY(range_of(search));
    const traceql::Query query = TRY(traceql::parse(search.query));
    query::Context context = api::query_context(request, parts.limits, parts.clock);
    Status used;
    TRY(traceql::search(parts.source, query, {range.from_ns, range.to_ns}, context, [&](const traceql::Match& match) {
        const Result<bool> more = use(match, context);
        if (!more) used = more.error();
        return more.ok() && *more;
    }));
    return used;
}

}  // namespace

Status read_trace(
    const TraceApiParts& parts, const http::Request& request, std::string_view id, Form form, const UseWireTrace& use) {
    if (id.empty()) return make_error(Code::invalid, "a trace ID is required");
    const std::string digits = model::hex_of(model::trace_id_of_text(id).id);
    return api::with_trace(parts, request, digits, [&](const model::SpanBatch& batch, query::Budget& budget) {
        return api::charge_serialization(budget, batch, [&] {
            WireTrace trace(batch);
            if (form == Form::merged) merge_calls(trace);
            return use(trace);
        });
    });
}

Status search_traces(const TraceApiParts& parts,
                     const http::Request& request,
                     const Search& search,
                     const UseWireTrace& use) {
    if (search.number < 0 || search.number > TRACES_MAX)
        return make_error(Code::invalid, "limit must be from 1 to {}, not {}", TRACES_MAX, search.number);
    int64_t left = search.number == 0 ? TRACES_DEFAULT : search.number;
    return for_each_match(parts, request, search,
                          [&](const traceql::Match& match, query::Budget& budget) -> Result<bool> {
                              WireTrace trace(match.trace.batch());
                              merge_calls(trace);
                              TRY(budget.charge_memory(use(trace)));
                              return --left > 0;
                          });
}

Result<std::vector<TraceCount>> count_traces(const TraceApiParts& parts,
                                             const http::Request& request,
                                             const Search& search) {
    const int64_t step_us = search.number;
    if (step_us <= 0) return make_error(Code::invalid, "an interval in microseconds is required");
    TRY(range_of(search));
    const int64_t first = search.from_us / step_us;
    const int64_t steps = search.to_us / step_us - first + 1;
    if (steps > COUNTS_MAX)
        return make_error(Code::invalid, "{} intervals, the limit is {}: use a longer interval", steps, COUNTS_MAX);
    std::vector<TraceCount> out(static_cast<size_t>(steps));
    for (int64_t i = 0; i < steps; ++i)
        out[static_cast<size_t>(i)].begin_us = (first + i) * step_us;
    TRY(for_each_match(parts, request, search, [&](const traceql::Match& match, query::Budget&) -> Result<bool> {
        const int64_t place = match.trace.start_ns() / US_NS / step_us - first;
        if (place >= 0 && place < steps) ++out[static_cast<size_t>(place)].traces;
        return true;
    }));
    return out;
}

KnownNames known_names(const TraceApiParts& parts, const http::Request& request) {
    KnownNames out;
    out.services.read = [&parts, &request] {
        query::Context context = api::query_context(request, parts.limits, parts.clock);
        return parts.source.services(context, INT64_MIN, INT64_MAX);
    };
    out.operations.read = [&parts, &request] {
        query::Context context = api::query_context(request, parts.limits, parts.clock);
        return parts.source.operations(context, "", INT64_MIN, INT64_MAX);
    };
    return out;
}

Result<std::vector<std::string>> field_names(const TraceApiParts& parts, const http::Request& request) {
    std::set<std::string> names = {"error"};  // a status here, a tag there
    query::Context context = api::query_context(request, parts.limits, parts.clock);
    for (const AttributeScope scope : {AttributeScope::span, AttributeScope::resource})
        for (auto& one : TRY(parts.source.keys(context, scope, INT64_MIN, INT64_MAX)))
            if (one.name != "service.name") names.insert(std::move(one.name));
    return std::vector<std::string>(names.begin(), names.end());
}

Result<std::vector<std::string>> field_values(const TraceApiParts& parts,
                                              const http::Request& request,
                                              std::string_view field,
                                              std::string_view service) {
    query::Context context = api::query_context(request, parts.limits, parts.clock);
    std::vector<std::string> out;
    const auto take = [&](std::vector<query::TraceSource::Seen> seen) {
        for (auto& one : seen)
            out.push_back(std::move(one.name));
        std::sort(out.begin(), out.end());
        out.erase(std::unique(out.begin(), out.end()), out.end());
    };
    if (equals_ignoring_case(field, "serviceName"))
        take(TRY(parts.source.services(context, INT64_MIN, INT64_MAX)));
    else if (equals_ignoring_case(field, "operationName"))
        for (const std::string& one :
             api::spellings(TRY(parts.source.services(context, INT64_MIN, INT64_MAX)), service))
            take(TRY(parts.source.operations(context, one, INT64_MIN, INT64_MAX)));
    else if (field == "error")
        out = {"false", "true"};
    else
        take(TRY(parts.source.values(context, AttributeScope::any, field, INT64_MIN, INT64_MAX)));
    return out;
}

// ------------------------------------------------------------------ gRPC

namespace {

using Answer = Result<std::string>;  // a message

struct Asked {
    const TraceApiParts& parts;
    const http::Request& request;
    std::string_view message;
    /// The texts of a field.
    [[nodiscard]] std::vector<std::string> texts(uint32_t field) const {
        std::vector<std::string> out;
        ProtoReader reader(message);
        while (reader.next())
            if (reader.field() == field) out.emplace_back(reader.bytes());
        return out;
    }
    [[nodiscard]] std::string text(uint32_t field) const {
        std::vector<std::string> all = texts(field);
        return all.empty() ? std::string() : std::move(all.back());
    }
};

Answer one_trace(const Asked& call, Form form) {
    std::string out;
    TRY(read_trace(call.parts, call.request, call.text(1), form, [&](const WireTrace& trace) {
        out = encode_trace(trace);
        return out.size();
    }));
    return out;
}

Answer get_trace(const Asked& call) {
    return one_trace(call, Form::merged);
}

Answer get_raw_trace(const Asked& call) {
    return one_trace(call, Form::raw);
}

/// Those that are there.
Answer get_raw_traces(const Asked& call) {
    std::string out;
    for (const std::string& id : call.texts(1)) {
        const Status found = read_trace(call.parts, call.request, id, Form::raw, [&](const WireTrace& trace) {
            ProtoWriter(out).bytes(1, encode_trace(trace));
            return out.size();
        });
        if (!found && found.error().code != Code::not_found) return found.error();
    }
    return out;
}

/// A client and a server may share an id, hence several.
Answer get_raw_span(const Asked& call) {
    std::string out;
    const std::string id = call.text(2);
    TRY(read_trace(call.parts, call.request, call.text(1), Form::raw, [&](const WireTrace& trace) {
        for (const WireSpan& span : trace.spans)
            if (span.id == id) ProtoWriter(out).bytes(1, encode_span(trace, span));
        return out.size();
    }));
    if (out.empty()) return make_error(Code::not_found, "span {} not found in this trace", id);
    return out;
}

Answer search(const Asked& call) {
    std::string out;
    TRY(search_traces(call.parts, call.request, TRY(read_search(call.message, known_names(call.parts, call.request))),
                      [&](const WireTrace& trace) {
                          const std::string message = encode_trace(trace);
                          ProtoWriter(out).bytes(1, message);
                          return message.size();
                      }));
    return out;
}

/// TraceCounts: 1 traceCount* { 1 timestamp   2 count }
Answer get_trace_counts(const Asked& call) {
    std::string out;
    for (const TraceCount& one : TRY(count_traces(
             call.parts, call.request, TRY(read_search(call.message, known_names(call.parts, call.request)))))) {
        std::string count;
        ProtoWriter(count).int64(1, one.begin_us);
        ProtoWriter(count).varint(2, one.traces);
        ProtoWriter(out).bytes(1, count);
    }
    return out;
}

/// FieldNames: 1 names*   2 fieldMetadata* { 1 isRangeQuery }
Answer get_field_names(const Asked& call) {
    const std::vector<std::string> names = TRY(field_names(call.parts, call.request));
    std::string out;
    for (const std::string& name : names)
        ProtoWriter(out).bytes(1, name);
    for (const std::string& name : names)
        ProtoWriter(out).bytes(2, name == "error" ? std::string_view() : std::string_view("\x08\x01"));
    return out;
}

/// FieldValuesRequest: 1 fieldName   2 filters* (Field). Of the filters the service counts.
Answer get_field_values(const Asked& call) {
    std::string service;
    for (const std::string& filter : call.texts(2)) {
        const Asked field{call.parts, call.request, filter};
        if (equals_ignoring_case(field.text(1), "serviceName")) service = field.text(2);
    }
    std::string out;
    for (const std::string& value : TRY(field_values(call.parts, call.request, call.text(1), service)))
        ProtoWriter(out).bytes(1, value);
    return out;
}

std::string encode_caller(const Caller& caller) {
    std::string out;
    ProtoWriter writer(out);
    writer.bytes(1, caller.service);
    writer.bytes(2, caller.name);
    writer.bytes(3, caller.provider);
    writer.bytes(4, caller.location);
    return out;
}

/// TraceCallGraph: 1 calls* { 1 from   2 to   3 networkDelta us }; CallNode: 1 serviceName   2 operationName
/// 3 infrastructureProvider   4 infrastructureLocation
Answer get_call_graph(const Asked& call) {
    std::string out;
    TRY(read_trace(call.parts, call.request, call.text(1), Form::merged, [&](const WireTrace& trace) {
        for (const Call& one : trace.calls) {
            std::string message;
            ProtoWriter writer(message);
            writer.bytes(1, encode_caller(one.from));
            writer.bytes(2, encode_caller(one.to));
            writer.int64(3, one.network_us);
            ProtoWriter(out).bytes(1, message);
        }
        return out.size();
    }));
    return out;
}

struct Method {
    const char* name;
    Answer (*run)(const Asked& call);
};
constexpr Method METHODS[] = {
    {"searchTraces", search},
    {"getTraceCounts", get_trace_counts},
    {"getTrace", get_trace},
    {"getRawTrace", get_raw_trace},
    {"getRawSpan", get_raw_span},
    {"getFieldNames", get_field_names},
    {"getFieldValues", get_field_values},
    {"getTraceCallGraph", get_call_graph},
    {"getRawTraces", get_raw_traces},
};

}  // namespace

void add_trace_reader(http::Router& router, const TraceApiParts& parts) {
    for (const Method& method : METHODS)
        http::add_grpc_method(router, fmt::format("/TraceReader/{}", method.name), http::Access::read,
                              [parts, run = method.run](const http::Request& request, std::string_view message) {
                                  Answer answer = run({parts, request, message});
                                  if (!answer)
                                      return http::GrpcReply::refuse(http::grpc_code(answer.error()),
                                                                     answer.error().message);
                                  return http::GrpcReply{.body = *std::move(answer)};
                              },
                              {.message_bytes_max = 1 << 20, .ratio_max = 100});
}

}  // namespace belfry::haystack
