#include "api/jaeger/trace_proto.h"

#include "api/jaeger/tags.h"
#include "codec/otlp_value.h"
#include "codec/protobuf.h"
#include "model/span_text.h"

// jaeger.api_v2, by field number:
//   Span       1 trace_id   2 span_id   3 operation_name   4 references*   5 flags   6 start_time   7 duration   8 tags*
//              9 logs*   10 process
//   SpanRef    1 trace_id   2 span_id   3 ref_type (0 child of, 1 follows from)
//   KeyValue   1 key   2 v_type (0 string, 1 bool, 2 int64, 3 float64, 4 binary)   3 to 7 the value, by type
//   Log        1 timestamp   2 fields* (KeyValue)
//   Process    1 service_name   2 tags*
// Timestamp and Duration: 1 seconds   2 nanos

namespace belfry::jaeger {
namespace {

using codec::ProtoWriter;
using model::ValueKind;

template <size_t N>
std::string_view bytes_of(const std::array<uint8_t, N>& id) {
    return {reinterpret_cast<const char*>(id.data()), N};
}

std::string time_of(int64_t ns) {
    constexpr int64_t SECOND_NS = 1'000'000'000;
    std::string out;
    ProtoWriter(out).int64(1, ns / SECOND_NS);
    ProtoWriter(out).int64(2, ns % SECOND_NS);
    return out;
}

std::string tag_of(std::string_view key, const model::AttributeValue& value) {
    std::string out;
    ProtoWriter writer(out);
    writer.bytes(1, key);
    switch (value.kind) {
        case ValueKind::boolean:
            writer.varint(2, 1);
            writer.varint(4, value.boolean ? 1 : 0);
            break;
        case ValueKind::integer:
            writer.varint(2, 2);
            writer.int64(5, value.integer);
            break;
        case ValueKind::real:
            writer.varint(2, 3);
            writer.float64(6, value.real);
            break;
        case ValueKind::bytes:
            writer.varint(2, 4);
            writer.bytes(7, value.text);
            break;
        case ValueKind::none: break;
        case ValueKind::text: writer.bytes(3, value.text); break;
        case ValueKind::array:
        case ValueKind::map: writer.bytes(3, codec::to_json(value)); break;
    }
    return out;
}

std::string reference_to(const model::TraceId& trace, const model::SpanId& span, uint64_t type) {
    std::string out;
    ProtoWriter writer(out);
    writer.bytes(1, bytes_of(trace));
    writer.bytes(2, bytes_of(span));
    writer.varint(3, type);
    return out;
}

std::string log_of(const model::SpanBatch& trace, const model::SpanEvent& event) {
    std::string out;
    ProtoWriter writer(out);
    writer.bytes(1, time_of(event.time_ns));
    if (!event.name.empty()) writer.bytes(2, tag_of("event", {.kind = ValueKind::text, .text = event.name}));
    for (const model::Attribute& attribute : trace.attributes_of(event.attributes))
        writer.bytes(2, tag_of(attribute.key, attribute.value));
    return out;
}

std::string process_of(const model::SpanBatch& trace, const model::SpanResource& resource) {
    std::string out;
    ProtoWriter writer(out);
    writer.bytes(1, service_of(trace, resource));
    for (const model::Attribute& attribute : trace.attributes_of(resource.attributes))
        if (attribute.key != "service.name") writer.bytes(2, tag_of(attribute.key, attribute.value));
    return out;
}

}  // namespace

void encode_span(const model::SpanBatch& trace, const model::Span& span, std::string& out) {
    constexpr uint64_t SAMPLED = 1;
    ProtoWriter writer(out);
    writer.bytes(1, bytes_of(span.trace_id));
    writer.bytes(2, bytes_of(span.span_id));
    writer.bytes(3, span.name);
    for_each_reference(trace, span, [&](bool child_of, const model::TraceId& trace_id, const model::SpanId& span_id) {
        writer.bytes(4, reference_to(trace_id, span_id, child_of ? 0 : 1));
    });
    writer.varint(5, SAMPLED);
    writer.bytes(6, time_of(span.start_ns));
    writer.bytes(7, time_of(duration_ns_of(span)));
    for_each_tag(trace, span, [&](std::string_view key, const model::AttributeValue& value) {
        writer.bytes(8, tag_of(key, value));
    });
    for (const model::SpanEvent& event : trace.events_of(span))
        writer.bytes(9, log_of(trace, event));
    writer.bytes(10, process_of(trace, trace.resource_of(span)));
}

}  // namespace belfry::jaeger
