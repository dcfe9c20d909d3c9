#include "ingest/jaeger/decode_protobuf.h"

#include "codec/protobuf.h"
#include "ingest/jaeger/map.h"

namespace belfry::ingest::jaeger {
namespace {

using codec::ProtoReader;
using model::Attribute;
using model::ValueKind;

/// The functions below read one message each; a malformed one makes `ok` false.
class Decoder {
  public:
    explicit Decoder(SpanBuilder& to) : to_(to) {}

    Status batch(std::string_view message) {
        // the process is wanted first, wherever it stands
        uint32_t common = 0;
        bool has_common = false;
        for (ProtoReader reader(message); reader.next();)
            if (reader.field() == 2) {
                common = process(reader.bytes());
                has_common = true;
            }
        size_t spans = 0;
        ProtoReader reader(message);
        while (reader.next() && ok_) {
            if (reader.field() != 1) continue;
            if (++spans > BATCH_SPANS_MAX)
                return make_error(Code::too_large, "batch has more than {} spans", BATCH_SPANS_MAX);
            if (!has_common) {
                common = to_.resource("");
                has_common = true;
            }
            span(reader.bytes(), common);
        }
        ok_ &= reader.ok();
        return {};
    }
    [[nodiscard]] bool ok() const { return ok_; }

  private:
    int64_t time_ns(std::string_view message) {
        constexpr int64_t NS_PER_S = 1'000'000'000;
        int64_t seconds = 0;
        int64_t nanos = 0;
        ProtoReader reader(message);
        while (reader.next()) {
            if (reader.field() == 1) seconds = reader.int64();
            if (reader.field() == 2) nanos = reader.int32();
        }
        ok_ &= reader.ok();
        int64_t out = 0;
        if (__builtin_mul_overflow(seconds, NS_PER_S, &out) || __builtin_add_overflow(out, nanos, &out)) return -1;
        return out;
    }

    void attribute(std::string_view message, std::vector<Attribute>& to) {
        static constexpr ValueKind KINDS[] = {ValueKind::text, ValueKind::boolean, ValueKind::integer, ValueKind::real,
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
                case 4: out.value.boolean = reader.boolean(); break;
                case 5: out.value.integer = reader.int64(); break;
                case 6: out.value.real = reader.float64(); break;
                case 7: bytes = reader.bytes(); break;
                default: break;
            }
        }
        ok_ &= reader.ok();
        if (out.key.empty() || type >= std::size(KINDS)) return;
        out.value.kind = KINDS[type];
        out.value.text = out.value.kind == ValueKind::bytes ? bytes : text;
        to.push_back(out);
    }

    uint32_t process(std::string_view message) {
        std::string_view service;
        std::vector<Attribute> tags;
        ProtoReader reader(message);
        while (reader.next()) {
            if (reader.field() == 1) service = reader.bytes();
            if (reader.field() == 2) attribute(reader.bytes(), tags);
        }
        ok_ &= reader.ok();
        return to_.resource(service, tags);
    }

    void log(std::string_view message, TaggedSpan& to) {
        TaggedSpan::Event out;
        ProtoReader reader(message);
        while (reader.next()) {
            if (reader.field() == 1) out.time_ns = time_ns(reader.bytes());
            if (reader.field() == 2) attribute(reader.bytes(), out.attributes);
        }
        ok_ &= reader.ok();
        if (out.time_ns != 0) add_log(std::move(out), to);
    }

    Reference reference(std::string_view message) {
        Reference out{.child_of = true, .link = {}};
        ProtoReader reader(message);
        while (reader.next()) {
            if (reader.field() == 1) put_id_bytes(reader.bytes(), out.link.trace_id);
            if (reader.field() == 2) put_id_bytes(reader.bytes(), out.link.span_id);
            if (reader.field() == 3) out.child_of = reader.uint64() == 0;
        }
        ok_ &= reader.ok();
        return out;
    }

    void span(std::string_view message, uint32_t resource) {
        TaggedSpan out;
        out.resource = resource;
        std::vector<Reference> references;
        int64_t duration_ns = 0;
        ProtoReader reader(message);
        while (reader.next()) {
            switch (reader.field()) {
                case 1: put_id_bytes(reader.bytes(), out.span.trace_id); break;
                case 2: put_id_bytes(reader.bytes(), out.span.span_id); break;
                case 3: out.span.name = reader.bytes(); break;
                case 4: references.push_back(reference(reader.bytes())); break;
                case 5: out.span.flags = reader.uint32() & 1; break;  // sampled, as in W3C's
                case 6: out.span.start_ns = time_ns(reader.bytes()); break;
                case 7: duration_ns = time_ns(reader.bytes()); break;
                case 8: attribute(reader.bytes(), out.tags); break;
                case 9: log(reader.bytes(), out); break;
                case 10: out.resource = process(reader.bytes()); break;
                default: break;
            }
        }
        ok_ &= reader.ok();
        if (__builtin_add_overflow(out.span.start_ns, duration_ns, &out.span.end_ns)) out.span.end_ns = -1;
        set_parent(references, out);
        if (ok_) to_.add(out);
    }

    SpanBuilder& to_;
    bool ok_ = true;
};

}  // namespace

Status decode_post_spans(std::string_view request, SpanBuilder& to) {
    Decoder decoder(to);
    ProtoReader reader(request);
    while (reader.next())
        if (reader.field() == 1) TRY(decoder.batch(reader.bytes()));
    if (!reader.ok() || !decoder.ok()) return Error{Code::invalid, "the message is not a Jaeger PostSpansRequest"};
    return {};
}

}  // namespace belfry::ingest::jaeger
