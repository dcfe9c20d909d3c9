#include "api/jaeger/trace_json.h"

#include "api/jaeger/clock_skew.h"
#include "api/jaeger/tags.h"
#include "api/trace_memory.h"
#include "api/unique_span_ids.h"
#include "codec/otlp_value.h"
#include "model/span_text.h"

namespace belfry::jaeger {
namespace {

using model::AttributeValue;
using model::ValueKind;

/// JavaScript rounds larger numbers, so Jaeger sends them as strings.
constexpr int64_t SAFE_INTEGER_MAX = (int64_t{1} << 53) - 1;

/// 64-bit ids stay as short as they came.
std::string trace_id_of(const model::TraceId& id) {
    std::string out = model::hex_of(id);
    return out.starts_with("0000000000000000") ? out.substr(16) : out;
}

void write_tag(JsonWriter& json, std::string_view key, const AttributeValue& value) {
    static constexpr std::string_view TYPES[] = {"string",  "string", "bool",   "int64",
                                                 "float64", "binary", "string", "string"};
    json.begin_object().field("key", key).field("type", TYPES[static_cast<size_t>(value.kind)]).key("value");
    if (value.kind == ValueKind::array || value.kind == ValueKind::map)
        json.string(codec::to_json(value));
    else if (value.kind == ValueKind::none)
        json.string("");
    else if (value.kind == ValueKind::integer &&
             (value.integer > SAFE_INTEGER_MAX || value.integer < -SAFE_INTEGER_MAX))
        json.string(std::to_string(value.integer));
    else
        codec::append_json(json, value);
    json.end_object();
}

void write_tag(JsonWriter& json, std::string_view key, std::string_view text) {
    if (!text.empty()) write_tag(json, key, AttributeValue{.kind = ValueKind::text, .text = text});
}

void write_reference(JsonWriter& json, std::string_view type, const model::TraceId& trace, const model::SpanId& span) {
    json.begin_object()
        .field("refType", type)
        .field("traceID", trace_id_of(trace))
        .field("spanID", model::hex_of(span))
        .end_object();
}

void write_span(JsonWriter& json, const model::SpanBatch& trace, const model::Span& span, int64_t moved_ns) {
    constexpr int64_t US_NS = 1'000;
    json.begin_object()
        .field("traceID", trace_id_of(span.trace_id))
        .field("spanID", model::hex_of(span.span_id))
        .field("operationName", span.name)
        .key("references")
        .begin_array();
    for_each_reference(trace, span, [&](bool child_of, const model::TraceId& trace_id, const model::SpanId& span_id) {
        write_reference(json, child_of ? "CHILD_OF" : "FOLLOWS_FROM", trace_id, span_id);
    });
    json.end_array()
        .field("startTime", (span.start_ns + moved_ns) / US_NS)
        .field("duration", duration_ns_of(span) / US_NS);
    json.key("tags").begin_array();
    for_each_tag(trace, span, [&](std::string_view key, const AttributeValue& value) { write_tag(json, key, value); });
    json.end_array();
    json.key("logs").begin_array();
    for (const model::SpanEvent& event : trace.events_of(span)) {
        json.begin_object().field("timestamp", event.time_ns / US_NS + moved_ns / US_NS).key("fields").begin_array();
        write_tag(json, "event", event.name);
        for (const model::Attribute& attribute : trace.attributes_of(event.attributes))
            write_tag(json, attribute.key, attribute.value);
        json.end_array().end_object();
    }
    json.end_array().field("processID", fmt::format("p{}", trace.scopes[span.scope].resource + 1)).key("warnings");
    if (moved_ns == 0)
        json.null();
    else
        json.begin_array()
            .string(fmt::format("This span was shifted by {} ms to correct clock skew relative to its caller.",
                                moved_ns / 1'000'000))
            .end_array();
    json.end_object();
}

}  // namespace

void write_trace(JsonWriter& json, const model::SpanBatch& stored, bool raw) {
    api::reserve_for_json(json.buffer(), stored);
    model::SpanBatch copy;
    const model::SpanBatch& trace = raw ? stored : api::with_unique_span_ids(stored, copy);
    const std::vector<int64_t> moved_ns = raw ? std::vector<int64_t>() : clock_moves_ns(trace);
    json.begin_object().field("traceID", trace_id_of(trace.spans[0].trace_id)).key("spans").begin_array();
    for (size_t i = 0; i < trace.spans.size(); ++i)
        write_span(json, trace, trace.spans[i], moved_ns.empty() ? 0 : moved_ns[i]);
    json.end_array().key("processes").begin_object();
    for (size_t i = 0; i < trace.resources.size(); ++i) {
        const model::SpanResource& resource = trace.resources[i];
        json.key(fmt::format("p{}", i + 1))
            .begin_object()
            .field("serviceName", service_of(trace, resource))
            .key("tags")
            .begin_array();
        for (const model::Attribute& attribute : trace.attributes_of(resource.attributes))
            if (attribute.key != "service.name") write_tag(json, attribute.key, attribute.value);
        json.end_array().end_object();
    }
    json.end_object().key("warnings").null().end_object();
}

}  // namespace belfry::jaeger
