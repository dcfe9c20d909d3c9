#include "forward/span_line.h"

#include "base/json.h"
#include "codec/otlp_value.h"
#include "model/span_text.h"

#include <ctime>

namespace belfry::forward {
namespace {

constexpr int64_t SECOND_NS = 1'000'000'000;

void write_time(JsonWriter& json, const char* name, int64_t time_ns) {
    const int64_t fraction = ((time_ns % SECOND_NS) + SECOND_NS) % SECOND_NS;
    const std::time_t seconds = (time_ns - fraction) / SECOND_NS;
    std::tm t{};
    ::gmtime_r(&seconds, &t);
    json.field(name, fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:09}Z", t.tm_year + 1900, t.tm_mon + 1,
                                 t.tm_mday, t.tm_hour, t.tm_min, t.tm_sec, fraction));
}

void write_attributes(JsonWriter& json, const char* name, const model::SpanBatch& batch, model::Rows rows) {
    if (rows.count == 0) return;
    json.key(name).begin_object();
    for (const model::Attribute& attribute : batch.attributes_of(rows)) {
        json.key(attribute.key);
        codec::append_json(json, attribute.value);
    }
    json.end_object();
}

void write_unless_empty(JsonWriter& json, const char* name, std::string_view text) {
    if (!text.empty()) json.field(name, text);
}

}  // namespace

void append_span_line(std::string& out, const model::SpanBatch& batch, const model::Span& span) {
    JsonWriter json;
    json.begin_object()
        .field("trace_id", model::hex_of(span.trace_id))
        .field("span_id", model::hex_of(span.span_id))
        .field("parent_id", model::hex_of(span.parent_id))
        .field("service", model::service_of(batch, span))
        .field("name", span.name)
        .field("kind", model::word_for(span.kind));
    if (span.status != model::SpanStatus::unset) json.field("status", model::word_for(span.status));
    write_unless_empty(json, "status_message", span.status_message);
    write_time(json, "start", span.start_ns);
    json.field("duration_ns", model::duration_ns_of(span));
    write_unless_empty(json, "trace_state", span.trace_state);
    write_attributes(json, "attributes", batch, span.attributes);
    write_attributes(json, "resource", batch, batch.resource_of(span).attributes);
    write_unless_empty(json, "scope", batch.scopes[span.scope].name);
    if (span.events.count > 0) {
        json.key("events").begin_array();
        for (const model::SpanEvent& event : batch.events_of(span)) {
            json.begin_object();
            write_time(json, "time", event.time_ns);
            json.field("name", event.name);
            write_attributes(json, "attributes", batch, event.attributes);
            json.end_object();
        }
        json.end_array();
    }
    if (span.links.count > 0) {
        json.key("links").begin_array();
        for (const model::SpanLink& link : batch.links_of(span)) {
            json.begin_object()
                .field("trace_id", model::hex_of(link.trace_id))
                .field("span_id", model::hex_of(link.span_id));
            write_attributes(json, "attributes", batch, link.attributes);
            json.end_object();
        }
        json.end_array();
    }
    json.end_object();
    out += json.text();
    out += '\n';
}

void append_log_line(std::string& out, const model::LogLine& line) {
    JsonWriter json;
    json.begin_object();
    write_time(json, "time", line.time_ns);
    json.key("labels").begin_object();
    for (const model::Label& label : line.stream)
        json.field(label.name, label.value);
    json.end_object().field("line", line.text);
    if (!line.metadata.empty()) {
        json.key("metadata").begin_object();
        for (const model::Label& label : line.metadata)
            json.field(label.name, label.value);
        json.end_object();
    }
    json.end_object();
    out += json.text();
    out += '\n';
}

}  // namespace belfry::forward
