#include "api/trace_memory.h"

namespace belfry::api {

uint64_t serialized_bytes_min(const model::SpanBatch& trace) {
    constexpr uint64_t SPAN_BYTES_MIN = 40;  // IDs and timestamps
    uint64_t bytes = trace.spans.size() * SPAN_BYTES_MIN;
    const auto add = [&](model::Rows attributes) {
        for (const model::Attribute& attribute : trace.attributes_of(attributes))
            if (attribute.value.kind == model::ValueKind::text) bytes += attribute.value.text.size();
    };
    for (const model::Span& span : trace.spans) {
        add(span.attributes);
        for (const model::SpanEvent& event : trace.events_of(span))
            add(event.attributes);
    }
    return bytes;
}

void reserve_for_json(std::string& body, const model::SpanBatch& trace) {
    constexpr size_t LARGE_TRACE_SPANS = 256;
    constexpr uint64_t SPAN_SYNTAX_BYTES = 320;
    constexpr uint64_t ATTRIBUTE_SYNTAX_BYTES = 80;  // with a typical key
    if (trace.spans.size() < LARGE_TRACE_SPANS) return;
    const uint64_t bytes = body.size() + serialized_bytes_min(trace) + trace.spans.size() * SPAN_SYNTAX_BYTES +
                           trace.attributes.size() * ATTRIBUTE_SYNTAX_BYTES;
    if (bytes > body.capacity()) body.reserve(bytes);
}

Status charge_serialization(query::Budget& budget,
                            const model::SpanBatch& trace,
                            const std::function<size_t()>& serialize) {
    const uint64_t reserved_bytes = serialized_bytes_min(trace);
    TRY(budget.charge_memory(reserved_bytes));
    const uint64_t bytes = serialize();
    return budget.charge_memory(bytes - std::min(bytes, reserved_bytes));
}

}  // namespace belfry::api
