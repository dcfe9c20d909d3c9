#include "ingest/zipkin/decode_binary.h"

#include "base/bytes.h"
#include "codec/protobuf.h"
#include "codec/thrift.h"
#include "ingest/zipkin/map.h"

namespace belfry::ingest::zipkin {
namespace {

using codec::ProtoReader;
using codec::ThriftReader;
using model::SpanKind;
using model::ValueKind;

Error too_many() {
    return make_error(Code::too_large, "list has more than {} spans", SPANS_MAX);
}

Endpoint read_endpoint(std::string_view message, SpanBuilder& to, bool& ok) {
    Endpoint out;
    std::string_view v4;
    std::string_view v6;
    ProtoReader reader(message);
    while (reader.next()) {
        switch (reader.field()) {
            case 1: out.service = reader.bytes(); break;
            case 2: v4 = reader.bytes(); break;
            case 3: v6 = reader.bytes(); break;
            case 4: out.port = reader.int32(); break;
            default: break;
        }
    }
    ok &= reader.ok();
    out.address = address_text(v4, to);
    if (out.address.empty()) out.address = address_text(v6, to);
    return out;
}

void read_annotation(std::string_view message, TaggedSpan& out, bool& ok) {
    TaggedSpan::Event event;
    ProtoReader reader(message);
    while (reader.next()) {
        if (reader.field() == 1) event.time_ns = ns_of_us(static_cast<int64_t>(reader.fixed64()));
        if (reader.field() == 2) event.name = reader.bytes();
    }
    ok &= reader.ok();
    if (!event.name.empty()) out.events.push_back(std::move(event));
}

void read_tag(std::string_view message, TaggedSpan& out, bool& ok) {
    model::Attribute tag = text_attribute("", "");
    ProtoReader reader(message);
    while (reader.next()) {
        if (reader.field() == 1) tag.key = reader.bytes();
        if (reader.field() == 2) tag.value.text = reader.bytes();
    }
    ok &= reader.ok();
    if (!tag.key.empty()) out.tags.push_back(tag);
}

/// False when it is malformed.
bool read_span(std::string_view message, SpanBuilder& to) {
    static constexpr SpanKind KINDS[] = {SpanKind::internal, SpanKind::client, SpanKind::server, SpanKind::producer,
                                         SpanKind::consumer};
    TaggedSpan out;
    out.span.kind = SpanKind::internal;
    Endpoint local;
    Endpoint remote;
    int64_t duration_ns = 0;
    bool shared = false;
    bool debug = false;
    bool ok = true;
    ProtoReader reader(message);
    while (reader.next()) {
        switch (reader.field()) {
            case 1: put_id_bytes(reader.bytes(), out.span.trace_id); break;
            case 2: put_id_bytes(reader.bytes(), out.span.parent_id); break;
            case 3: put_id_bytes(reader.bytes(), out.span.span_id); break;
            case 4:
                if (const uint64_t kind = reader.uint64(); kind < std::size(KINDS)) out.span.kind = KINDS[kind];
                break;
            case 5: out.span.name = reader.bytes(); break;
            case 6: out.span.start_ns = ns_of_us(static_cast<int64_t>(reader.fixed64())); break;
            case 7: duration_ns = ns_of_us(reader.int64()); break;
            case 8: local = read_endpoint(reader.bytes(), to, ok); break;
            case 9: remote = read_endpoint(reader.bytes(), to, ok); break;
            case 10: read_annotation(reader.bytes(), out, ok); break;
            case 11: read_tag(reader.bytes(), out, ok); break;
            case 12: debug = reader.boolean(); break;
            case 13: shared = reader.boolean(); break;
            default: break;
        }
    }
    if (!ok || !reader.ok()) return false;
    set_times(out.span.start_ns, duration_ns, out);
    add_local(local, to, out);
    add_remote(remote, out);
    if (shared) add_flag("zipkin.shared", out);
    if (debug) add_flag("zipkin.debug", out);
    to.add(out);
    return true;
}

Endpoint read_endpoint(ThriftReader& reader, SpanBuilder& to) {
    Endpoint out;
    std::string v4;
    std::string_view v6;
    reader.structure([&](int16_t field) {
        switch (field) {
            case 1: put_be32(v4, static_cast<uint32_t>(reader.integer())); break;
            case 2: out.port = static_cast<uint16_t>(reader.integer()); break;
            case 3: out.service = reader.text(); break;
            case 4: v6 = reader.text(); break;
            default: break;
        }
    });
    out.address = address_text(v4, to);
    if (out.address.empty()) out.address = address_text(v6, to);
    return out;
}

void read_annotation(ThriftReader& reader, SpanBuilder& to, SpanV1& out) {
    SpanV1::Annotation one;
    reader.structure([&](int16_t field) {
        if (field == 1) one.time_ns = ns_of_us(reader.integer());
        if (field == 2) one.value = reader.text();
        if (field == 3) one.endpoint = read_endpoint(reader, to);
    });
    if (!one.value.empty()) out.annotations.push_back(one);
}

/// Numbers have the size of their type, or they stay bytes.
model::AttributeValue value_of(int64_t type, std::string_view bytes) {
    uint64_t number = 0;
    for (const char byte : bytes.substr(0, sizeof number))
        number = number << 8 | static_cast<uint8_t>(byte);
    const auto is = [&](int64_t wanted, size_t size) { return type == wanted && bytes.size() == size; };
    if (is(0, 1)) return {.kind = ValueKind::boolean, .boolean = number != 0};
    if (is(2, 2)) return {.kind = ValueKind::integer, .integer = static_cast<int16_t>(number)};
    if (is(3, 4)) return {.kind = ValueKind::integer, .integer = static_cast<int32_t>(number)};
    if (is(4, 8)) return {.kind = ValueKind::integer, .integer = static_cast<int64_t>(number)};
    if (is(5, 8)) return {.kind = ValueKind::real, .real = std::bit_cast<double>(number)};
    return {.kind = type == 6 ? ValueKind::text : ValueKind::bytes, .text = bytes};
}

void read_binary_annotation(ThriftReader& reader, SpanBuilder& to, SpanV1& out) {
    SpanV1::Tag one;
    std::string_view value;
    int64_t type = 6;
    reader.structure([&](int16_t field) {
        if (field == 1) one.attribute.key = reader.text();
        if (field == 2) value = reader.text();
        if (field == 3) type = reader.integer();
        if (field == 4) one.endpoint = read_endpoint(reader, to);
    });
    one.attribute.value = value_of(type, value);
    if (!one.attribute.key.empty()) out.tags.push_back(one);
}

void read_span(ThriftReader& reader, SpanBuilder& to) {
    SpanV1 out;
    const std::span<uint8_t> trace(out.span.trace_id);
    reader.structure([&](int16_t field) {
        switch (field) {
            case 1: put_id(reader.integer(), trace.last<8>()); break;
            case 3: out.span.name = reader.text(); break;
            case 4: put_id(reader.integer(), out.span.span_id); break;
            case 5: put_id(reader.integer(), out.span.parent_id); break;
            case 6: reader.list([&] { read_annotation(reader, to, out); }); break;
            case 8: reader.list([&] { read_binary_annotation(reader, to, out); }); break;
            case 9: out.debug = reader.boolean(); break;
            case 10: out.start_ns = ns_of_us(reader.integer()); break;
            case 11: out.duration_ns = ns_of_us(reader.integer()); break;
            case 12: put_id(reader.integer(), trace.first<8>()); break;
            default: break;
        }
    });
    if (reader.ok()) add_v1(out, to);
}

}  // namespace

Status decode_v2_protobuf(std::string_view body, SpanBuilder& to) {
    const Error malformed{Code::invalid, "the body is not a Zipkin ListOfSpans in protobuf"};
    size_t spans = 0;
    ProtoReader reader(body);
    while (reader.next()) {
        if (reader.field() != 1) continue;
        if (++spans > SPANS_MAX) return too_many();
        if (!read_span(reader.bytes(), to)) return malformed;
    }
    return reader.ok() ? Status() : malformed;
}

Status decode_v1_thrift(std::string_view body, SpanBuilder& to) {
    size_t spans = 0;
    ThriftReader reader(body, ThriftReader::Protocol::binary, ThriftReader::Root::list);
    reader.list([&] {
        if (++spans <= SPANS_MAX) read_span(reader, to);
    });
    if (spans > SPANS_MAX) return too_many();
    if (!reader.ok())
        return Error{Code::invalid, "the body is not a list of Zipkin spans in the Thrift binary protocol"};
    return {};
}

}  // namespace belfry::ingest::zipkin
