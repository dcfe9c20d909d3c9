#include "api/otlp_json.h"

#include "api/trace_memory.h"
#include "base/base64.h"
#include "codec/otlp_value.h"
#include "model/span_text.h"

namespace belfry::api {
namespace {

class Writer {
  public:
    Writer(JsonWriter& json, const model::SpanBatch& trace, OtlpJson style)
        : json_(json), trace_(trace), tempo_(style == OtlpJson::tempo) {}

    void resource_spans() {
        std::vector<std::vector<uint32_t>> spans(trace_.scopes.size());
        for (uint32_t i = 0; i < trace_.spans.size(); ++i)
            spans[trace_.spans[i].scope].push_back(i);
        std::vector<std::vector<uint32_t>> scopes(trace_.resources.size());
        for (uint32_t i = 0; i < trace_.scopes.size(); ++i)
            if (!spans[i].empty()) scopes[trace_.scopes[i].resource].push_back(i);
        for (size_t i = 0; i < scopes.size(); ++i) {
            if (scopes[i].empty()) continue;
            json_.begin_object().key("resource").begin_object();
            attributes(trace_.resources[i].attributes);
            json_.end_object().key("scopeSpans").begin_array();
            for (const uint32_t scope : scopes[i])
                scope_spans(trace_.scopes[scope], spans[scope]);
            json_.end_array();
            text("schemaUrl", trace_.resources[i].schema_url);
            json_.end_object();
        }
    }

  private:
    void scope_spans(const model::SpanScope& scope, const std::vector<uint32_t>& spans) {
        json_.begin_object().key("scope").begin_object();
        text("name", scope.name);
        text("version", scope.version);
        if (scope.attributes.count != 0) attributes(scope.attributes);
        json_.end_object().key("spans").begin_array();
        for (const uint32_t span : spans)
            write(trace_.spans[span]);
        json_.end_array();
        text("schemaUrl", scope.schema_url);
        json_.end_object();
    }

    void text(std::string_view key, std::string_view value) {
        if (!value.empty()) json_.field(key, value);
    }
    void number(std::string_view key, uint32_t value) {
        if (value != 0) json_.field(key, value);
    }
    template <size_t N>
    void id(std::string_view key, const std::array<uint8_t, N>& value) {
        if (value == std::array<uint8_t, N>{}) return;
        const std::string_view bytes(reinterpret_cast<const char*>(value.data()), N);
        json_.field(key, tempo_ ? encode_base64(bytes) : model::hex_of(value));
    }
    void time(std::string_view key, int64_t ns) { json_.field(key, std::to_string(ns)); }
    void attributes(model::Rows rows) {
        json_.key("attributes").begin_array();
        for (const model::Attribute& attribute : trace_.attributes_of(rows)) {
            json_.begin_object().field("key", attribute.key).key("value");
            write_any_value(json_, attribute.value);
            json_.end_object();
        }
        json_.end_array();
    }

    void write(const model::Span& span) {
        static constexpr std::string_view KINDS[] = {"SPAN_KIND_UNSPECIFIED", "SPAN_KIND_INTERNAL",
                                                     "SPAN_KIND_SERVER",      "SPAN_KIND_CLIENT",
                                                     "SPAN_KIND_PRODUCER",    "SPAN_KIND_CONSUMER"};
        static constexpr std::string_view CODES[] = {"STATUS_CODE_UNSET", "STATUS_CODE_OK", "STATUS_CODE_ERROR"};
        json_.begin_object();
        id("traceId", span.trace_id);
        id("spanId", span.span_id);
        text("traceState", span.trace_state);
        id("parentSpanId", span.parent_id);
        number("flags", span.flags);
        json_.field("name", span.name);
        const auto kind = static_cast<size_t>(span.kind);
        tempo_ ? json_.field("kind", KINDS[kind]) : json_.field("kind", kind);
        time("startTimeUnixNano", span.start_ns);
        time("endTimeUnixNano", span.end_ns);
        attributes(span.attributes);
        number("droppedAttributesCount", span.dropped_attributes);
        if (span.events.count != 0) events(span);
        number("droppedEventsCount", span.dropped_events);
        if (span.links.count != 0) links(span);
        number("droppedLinksCount", span.dropped_links);
        json_.key("status").begin_object();
        text("message", span.status_message);
        const auto code = static_cast<size_t>(span.status);
        if (code != 0) tempo_ ? json_.field("code", CODES[code]) : json_.field("code", code);
        json_.end_object().end_object();
    }

    void events(const model::Span& span) {
        json_.key("events").begin_array();
        for (const model::SpanEvent& event : trace_.events_of(span)) {
            json_.begin_object();
            time("timeUnixNano", event.time_ns);
            json_.field("name", event.name);
            attributes(event.attributes);
            number("droppedAttributesCount", event.dropped_attributes);
            json_.end_object();
        }
        json_.end_array();
    }

    void links(const model::Span& span) {
        json_.key("links").begin_array();
        for (const model::SpanLink& link : trace_.links_of(span)) {
            json_.begin_object();
            id("traceId", link.trace_id);
            id("spanId", link.span_id);
            text("traceState", link.trace_state);
            attributes(link.attributes);
            number("droppedAttributesCount", link.dropped_attributes);
            number("flags", link.flags);
            json_.end_object();
        }
        json_.end_array();
    }

    JsonWriter& json_;
    const model::SpanBatch& trace_;
    const bool tempo_;
};

}  // namespace

void append_resource_spans(JsonWriter& json, const model::SpanBatch& trace, OtlpJson style) {
    reserve_for_json(json.buffer(), trace);
    Writer(json, trace, style).resource_spans();
}

void write_any_value(JsonWriter& json, const model::AttributeValue& value) {
    json.begin_object();
    switch (value.kind) {
        case model::ValueKind::none: break;
        case model::ValueKind::text: json.field("stringValue", value.text); break;
        case model::ValueKind::boolean: json.field("boolValue", value.boolean); break;
        case model::ValueKind::integer: json.field("intValue", std::to_string(value.integer)); break;
        case model::ValueKind::real:
            if (std::isfinite(value.real))
                json.field("doubleValue", value.real);
            else
                json.field("doubleValue", std::isnan(value.real) ? "NaN" : value.real > 0 ? "Infinity" : "-Infinity");
            break;
        case model::ValueKind::bytes: json.field("bytesValue", encode_base64(value.text)); break;
        case model::ValueKind::array:
        case model::ValueKind::map: {
            const bool map = value.kind == model::ValueKind::map;
            json.key(map ? "kvlistValue" : "arrayValue").begin_object().key("values").begin_array();
            codec::ValueWalk walk(value);
            while (walk.next()) {
                if (map) json.begin_object().field("key", walk.element().key).key("value");
                write_any_value(json, walk.element().value);
                if (map) json.end_object();
            }
            json.end_array().end_object();
            break;
        }
    }
    json.end_object();
}

void write_any_value(JsonWriter& json, const traceql::Value& value) {
    using traceql::Type;
    json.begin_object();
    switch (value.type) {
        case Type::boolean: json.field("boolValue", value.is_true()); break;
        case Type::integer: json.field("intValue", std::to_string(value.integer)); break;
        case Type::real: json.field("doubleValue", value.real); break;
        case Type::list:
            json.key("arrayValue").begin_object().key("values").begin_array();
            for (const traceql::Value& element : *value.elements)
                write_any_value(json, element);
            json.end_array().end_object();
            break;
        default: {
            std::string text;
            append_plain(text, value);
            json.field("stringValue", text);
            break;
        }
    }
    json.end_object();
}

}  // namespace belfry::api
