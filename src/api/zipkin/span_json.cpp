#include "api/zipkin/span_json.h"

#include "api/trace_memory.h"
#include "codec/otlp_value.h"
#include "model/span_text.h"

namespace belfry::zipkin {
namespace {

constexpr int64_t US_NS = 1'000;

std::string text_of(const model::AttributeValue& value) {
    std::string out;
    codec::append_text(out, value);
    return out;
}

/// Where a side of a call is; `side` is "local" or "peer". Nothing is written when nothing is known.
void write_endpoint(JsonWriter& json,
                    std::string_view key,
                    const std::string& service,
                    std::string_view side,
                    std::span<const model::Attribute> attributes) {
    std::string address;
    int64_t port = 0;
    for (const model::Attribute& attribute : attributes) {
        if (attribute.key == fmt::format("network.{}.address", side)) address = text_of(attribute.value);
        if (attribute.key == fmt::format("network.{}.port", side)) port = attribute.value.integer;
    }
    if (service.empty() && address.empty()) return;
    json.key(key).begin_object();
    if (!service.empty()) json.field("serviceName", service);
    if (!address.empty()) json.field(address.find(':') == std::string::npos ? "ipv4" : "ipv6", address);
    if (port != 0) json.field("port", port);
    json.end_object();
}

void write_tags(JsonWriter& json, const model::SpanBatch& trace, const model::Span& span) {
    std::map<std::string_view, std::string> tags;  // of one name the span's own counts
    for (const model::Rows rows : {span.attributes, trace.resource_of(span).attributes})
        for (const model::Attribute& attribute : trace.attributes_of(rows))
            if (attribute.key != "service.name") tags.try_emplace(attribute.key, text_of(attribute.value));
    if (span.status == model::SpanStatus::error)
        tags.try_emplace("error", span.status_message.empty() ? "true" : span.status_message);
    if (span.status != model::SpanStatus::unset)
        tags.try_emplace("otel.status_code", span.status == model::SpanStatus::ok ? "OK" : "ERROR");
    json.key("tags").begin_object();
    for (const auto& [key, value] : tags)
        json.field(key, value);
    json.end_object();
}

/// With attributes it is `"name":{...}`, as OpenTelemetry's Zipkin exporters write it.
std::string annotation_of(const model::SpanBatch& trace, const model::SpanEvent& event) {
    if (event.attributes.count == 0) return std::string(event.name);
    JsonWriter json;
    json.begin_object().key(event.name).begin_object();
    for (const model::Attribute& attribute : trace.attributes_of(event.attributes)) {
        json.key(attribute.key);
        codec::append_json(json, attribute.value);
    }
    json.end_object().end_object();
    return json.text().substr(1, json.text().size() - 2);
}

void write_span(JsonWriter& json, const model::SpanBatch& trace, const model::Span& span) {
    static constexpr std::string_view KINDS[] = {"", "", "SERVER", "CLIENT", "PRODUCER", "CONSUMER"};
    std::string trace_id = model::hex_of(span.trace_id);
    if (trace_id.starts_with("0000000000000000")) trace_id.erase(0, 16);  // a 64-bit ID
    json.begin_object().field("traceId", trace_id);
    if (span.parent_id != model::SpanId{}) json.field("parentId", model::hex_of(span.parent_id));
    json.field("id", model::hex_of(span.span_id));
    if (const auto kind = KINDS[static_cast<size_t>(span.kind)]; !kind.empty()) json.field("kind", kind);
    json.field("name", span.name)
        .field("timestamp", span.start_ns / US_NS)
        .field("duration", std::max<int64_t>(duration_ns_of(span) / US_NS, 1));
    const auto attributes = trace.attributes_of(span.attributes);
    std::string peer;
    for (const model::Attribute& attribute : attributes) {
        if (attribute.key == "peer.service") peer = text_of(attribute.value);
        if (attribute.key == "zipkin.shared" && attribute.value.boolean) json.field("shared", true);
    }
    write_endpoint(json, "localEndpoint", std::string(service_of(trace, span)), "local", attributes);
    write_endpoint(json, "remoteEndpoint", peer, "peer", attributes);
    if (span.events.count != 0) {
        json.key("annotations").begin_array();
        for (const model::SpanEvent& event : trace.events_of(span))
            json.begin_object()
                .field("timestamp", event.time_ns / US_NS)
                .field("value", annotation_of(trace, event))
                .end_object();
        json.end_array();
    }
    write_tags(json, trace, span);
    json.end_object();
}

}  // namespace

void write_trace(JsonWriter& json, const model::SpanBatch& trace) {
    api::reserve_for_json(json.buffer(), trace);
    json.begin_array();
    for (const model::Span& span : trace.spans)
        write_span(json, trace, span);
    json.end_array();
}

}  // namespace belfry::zipkin
