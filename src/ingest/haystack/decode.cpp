#include "ingest/haystack/decode.h"

#include "base/request_budget.h"
#include "codec/protobuf.h"
#include "ingest/haystack/map.h"

namespace belfry::ingest::haystack {
namespace {

using codec::ProtoReader;
using model::Attribute;
using model::AttributeValue;
using model::ValueKind;

void read_tag(std::string_view message, std::vector<Attribute>& to, bool& ok) {
    static constexpr ValueKind KINDS[] = {ValueKind::text, ValueKind::real, ValueKind::boolean, ValueKind::integer,
                                          ValueKind::bytes};
    Attribute out;
    std::string_view text;
    std::string_view bytes;
    uint64_t type = 0;
    ProtoReader reader(message);
    while (reader.next()) {
        switch (reader.field()) {
            case 1: out.key = reader.bytes(); break;
            case 2: type = reader.uint64(); break;
            case 3: text = reader.bytes(); break;
            case 4: out.value.integer = reader.int64(); break;
            case 5: out.value.real = reader.float64(); break;
            case 6: out.value.boolean = reader.boolean(); break;
            case 7: bytes = reader.bytes(); break;
            default: break;
        }
    }
    ok &= reader.ok();
    if (out.key.empty() || type >= std::size(KINDS)) return;
    out.value.kind = KINDS[type];
    out.value.text = out.value.kind == ValueKind::bytes ? bytes : text;
    to.push_back(out);
}

void read_log(std::string_view message, TextSpan& to, bool& ok) {
    TaggedSpan::Event out;
    ProtoReader reader(message);
    while (reader.next()) {
        if (reader.field() == 1) out.time_ns = ns_of_us(reader.int64());
        if (reader.field() == 2) read_tag(reader.bytes(), out.attributes, ok);
    }
    ok &= reader.ok();
    if (out.time_ns != 0) add_log(std::move(out), to.rest);
}

/// `value` as clients for Node and Python write it, or the field that fits, as protobuf's JSON has it.
AttributeValue read_value(const JsonView& tag, SpanBuilder& to) {
    JsonView value = tag.get("value");
    for (const std::string_view name : {"vStr", "vLong", "vDouble", "vBool", "vBytes"})
        if (value.is_null()) value = tag.get(name);
    if (value.is_bool()) return {.kind = ValueKind::boolean, .boolean = value.as_bool().value_or(false)};
    if (const std::optional<int64_t> integer = value.as_int()) return {.kind = ValueKind::integer, .integer = *integer};
    if (value.is_number()) return {.kind = ValueKind::real, .real = value.as_double().value_or(0)};
    std::optional<std::string> text = value.as_string();
    return {.kind = ValueKind::text, .text = to.keep(text ? std::move(*text) : value.dump())};
}

void read_tags(const JsonView& tags, std::vector<Attribute>& to, SpanBuilder& builder) {
    for (size_t i = 0; i < tags.size(); ++i) {
        const JsonView one = tags.at(i);
        const std::string_view key = builder.keep(one.string_or("key", ""));
        if (!key.empty()) to.push_back({.key = key, .value = read_value(one, builder)});
    }
}

}  // namespace

Status decode_span(std::string_view message, SpanBuilder& to) {
    TextSpan out;
    bool ok = true;
    ProtoReader reader(message);
    while (reader.next()) {
        switch (reader.field()) {
            case 1: out.trace_id = reader.bytes(); break;
            case 2: out.span_id = reader.bytes(); break;
            case 3: out.parent_id = reader.bytes(); break;
            case 4: out.service = reader.bytes(); break;
            case 5: out.rest.span.name = reader.bytes(); break;
            case 6: out.rest.span.start_ns = ns_of_us(reader.int64()); break;
            case 7: out.duration_ns = ns_of_us(reader.int64()); break;
            case 8: read_log(reader.bytes(), out, ok); break;
            case 9: read_tag(reader.bytes(), out.rest.tags, ok); break;
            default: break;
        }
    }
    if (!ok || !reader.ok()) return Error{Code::invalid, "the message is not a Haystack Span"};
    add_span(std::move(out), to);
    return {};
}

Status decode_json(const JsonView& span, SpanBuilder& to) {
    if (!span.is_object()) return make_error(Code::invalid, "expected a span as a JSON object");
    const auto text = [&](std::string_view name) { return to.keep(span.string_or(name, "")); };
    TextSpan out;
    out.trace_id = text("traceId");
    out.span_id = text("spanId");
    out.parent_id = text("parentSpanId");
    out.service = text("serviceName");
    out.rest.span.name = text("operationName");
    out.rest.span.start_ns = ns_of_us(span.int_or("startTime", 0));
    out.duration_ns = ns_of_us(span.int_or("duration", 0));
    read_tags(span.get("tags"), out.rest.tags, to);
    const JsonView logs = span.get("logs");
    for (size_t i = 0; i < logs.size() && has_request_memory(); ++i) {
        const JsonView one = logs.at(i);
        TaggedSpan::Event log;
        log.time_ns = ns_of_us(one.int_or("timestamp", 0));
        read_tags(one.get("fields"), log.attributes, to);
        add_log(std::move(log), out.rest);
    }
    add_span(std::move(out), to);
    return {};
}

}  // namespace belfry::ingest::haystack
