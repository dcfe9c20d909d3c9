#include "api/belfry/traces/trace_shape.h"

#include "model/span_text.h"

namespace belfry::api {
namespace {

using analysis::TraceShape;

template <typename ValueOf>
void write_numbers(JsonWriter& json, std::string_view key, const TraceShape& shape, ValueOf value_of) {
    json.key(key).begin_array();
    for (const TraceShape::Span& row : shape.spans)
        json.integer(value_of(row));
    json.end_array();
}

template <typename DigitOf>
void write_digits(JsonWriter& json, std::string_view key, const TraceShape& shape, DigitOf digit_of) {
    std::string text;
    text.reserve(shape.spans.size());
    for (const TraceShape::Span& row : shape.spans)
        text.push_back(static_cast<char>('0' + digit_of(row)));
    json.field(key, text);
}

}  // namespace

void write_shape(JsonWriter& json, const model::SpanBatch& trace, const TraceShape& shape) {
    std::string ids;
    for (size_t i = 0; i < shape.spans.size(); ++i) {
        ids += model::hex_of(shape.spans[i].span->span_id);
        ids.resize((i + 1) * 16, '0');  // an id of zeros has no text
    }
    json.begin_object().field("id", model::hex_of(trace.spans[0].trace_id)).key("resources").begin_array();
    for (const model::SpanResource& resource : trace.resources)
        json.begin_object()
            .field("service", service_of(trace, resource))
            .key("attributes")
            .begin_array()
            .end_array()
            .end_object();
    json.end_array().key("names").begin_array();
    for (const std::string_view name : shape.names)
        json.string(name);
    json.end_array().field("ids", ids).field("start_ns", std::to_string(shape.start_ns));
    using Row = const TraceShape::Span&;
    write_numbers(json, "parents", shape, [](Row row) { return row.parent; });
    write_numbers(json, "after_ns", shape, [&](Row row) { return row.span->start_ns - shape.start_ns; });
    write_numbers(json, "durations_ns", shape, [](Row row) { return duration_ns_of(*row.span); });
    write_numbers(json, "name", shape, [](Row row) { return row.name; });
    write_numbers(json, "resource", shape, [&](Row row) { return trace.scopes[row.span->scope].resource; });
    write_digits(json, "kinds", shape, [](Row row) { return static_cast<int>(row.span->kind); });
    write_digits(json, "statuses", shape, [](Row row) { return static_cast<int>(row.span->status); });
    json.key("links").begin_array();
    for (size_t i = 0; i < shape.spans.size(); ++i)
        for (const model::SpanLink& link : trace.links_of(*shape.spans[i].span))
            json.begin_array()
                .integer(static_cast<int64_t>(i))
                .string(model::hex_of(link.trace_id))
                .string(model::hex_of(link.span_id))
                .end_array();
    json.end_array().end_object();
}

}  // namespace belfry::api
