#include "ingest/jaeger/decode.h"

#include "base/utf8.h"
#include "codec/thrift.h"
#include "ingest/jaeger/map.h"

namespace belfry::ingest::jaeger {
namespace {

using codec::ThriftReader;
using model::Attribute;
using model::ValueKind;

/// Adds it when it has a key.
void read_tag(ThriftReader& reader, std::vector<Attribute>& to) {
    static constexpr ValueKind KINDS[] = {ValueKind::text, ValueKind::real, ValueKind::boolean, ValueKind::integer,
                                          ValueKind::bytes};
    Attribute out;
    std::string_view text;
    std::string_view bytes;
    int64_t type = 0;
    reader.structure([&](int16_t field) {
        switch (field) {
            case 1: out.key = reader.text(); break;
            case 2: type = reader.integer(); break;
            case 3: text = reader.text(); break;
            case 4: out.value.real = reader.real(); break;
            case 5: out.value.boolean = reader.boolean(); break;
            case 6: out.value.integer = reader.integer(); break;
            case 7: bytes = reader.text(); break;
            default: break;
        }
    });
    if (out.key.empty() || type < 0 || type >= static_cast<int64_t>(std::size(KINDS))) return;
    out.value.kind = KINDS[type];
    out.value.text = out.value.kind == ValueKind::bytes ? bytes : text;
    to.push_back(out);
}

void read_log(ThriftReader& reader, TaggedSpan& to) {
    TaggedSpan::Event out;
    reader.structure([&](int16_t field) {
        if (field == 1) out.time_ns = ns_of_us(reader.integer());
        if (field == 2) reader.list([&] { read_tag(reader, out.attributes); });
    });
    if (out.time_ns != 0) add_log(std::move(out), to);
}

Reference read_reference(ThriftReader& reader) {
    Reference out;
    reader.structure([&](int16_t field) {
        if (field == 1) out.child_of = reader.integer() == 0;
        if (field == 2) put_id(reader.integer(), std::span(out.link.trace_id).last<8>());
        if (field == 3) put_id(reader.integer(), std::span(out.link.trace_id).first<8>());
        if (field == 4) put_id(reader.integer(), out.link.span_id);
    });
    return out;
}

void read_span(ThriftReader& reader, uint32_t resource, SpanBuilder& to) {
    TaggedSpan out;
    out.resource = resource;
    std::vector<Reference> references;
    int64_t duration_ns = 0;
    reader.structure([&](int16_t field) {
        switch (field) {
            case 1: put_id(reader.integer(), std::span(out.span.trace_id).last<8>()); break;
            case 2: put_id(reader.integer(), std::span(out.span.trace_id).first<8>()); break;
            case 3: put_id(reader.integer(), out.span.span_id); break;
            case 4: put_id(reader.integer(), out.span.parent_id); break;
            case 5: out.span.name = reader.text(); break;
            case 6: reader.list([&] { references.push_back(read_reference(reader)); }); break;
            case 7: out.span.flags = static_cast<uint32_t>(reader.integer() & 1); break;  // sampled, as in W3C's
            case 8: out.span.start_ns = ns_of_us(reader.integer()); break;
            case 9: duration_ns = ns_of_us(reader.integer()); break;
            case 10: reader.list([&] { read_tag(reader, out.tags); }); break;
            case 11: reader.list([&] { read_log(reader, out); }); break;
            default: break;
        }
    });
    if (__builtin_add_overflow(out.span.start_ns, duration_ns, &out.span.end_ns)) out.span.end_ns = -1;
    set_parent(references, out);
    if (reader.ok()) to.add(out);
}

/// The Batch that waits in `reader`, which fails when it is none.
Status read_batch(ThriftReader& reader, SpanBuilder& to) {
    std::string_view service;
    std::vector<Attribute> tags;
    // the process is wanted first, wherever it stands
    ThriftReader first = reader;
    first.structure([&](int16_t field) {
        if (field != 1) return;
        first.structure([&](int16_t of_process) {
            if (of_process == 1) service = first.text();
            if (of_process == 2) first.list([&] { read_tag(first, tags); });
        });
    });
    if (!first.ok()) {
        reader = first;
        return {};
    }
    const uint32_t resource = to.resource(service, tags);
    uint64_t spans = 0;
    reader.structure([&](int16_t field) {
        if (field != 2) return;
        reader.list([&] {
            if (++spans <= BATCH_SPANS_MAX) read_span(reader, resource, to);
        });
    });
    if (spans > BATCH_SPANS_MAX)
        return make_error(Code::too_large, "batch has {} spans, limit {}", spans, BATCH_SPANS_MAX);
    return {};
}

}  // namespace

Status decode_batch(std::string_view batch, SpanBuilder& to) {
    ThriftReader reader(batch);
    TRY(read_batch(reader, to));
    if (!reader.ok()) return Error{Code::invalid, "the body is not a Jaeger Batch in the Thrift binary protocol"};
    return {};
}

Status decode_call(std::string_view message, SpanBuilder& to) {
    std::string_view method;
    ThriftReader reader = ThriftReader::call(message, method);
    Status read;
    if (reader.ok() && method != "emitBatch")
        return make_error(Code::invalid, "unknown method {}; expected emitBatch",
                          method.substr(0, utf8_prefix(method.substr(0, 40))));
    bool found = false;
    reader.structure([&](int16_t field) {
        if (field != 1 || found) return;
        found = true;
        read = read_batch(reader, to);
    });
    TRY(std::move(read));
    if (!reader.ok() || !found) return Error{Code::invalid, "the datagram is not a Jaeger agent Thrift call"};
    return {};
}

}  // namespace belfry::ingest::jaeger
