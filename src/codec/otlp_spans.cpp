#include "codec/otlp_spans.h"

#include "codec/otlp_value.h"
#include "codec/protobuf.h"

namespace belfry::codec {
namespace {

using model::Rows;
using model::SpanBatch;

// Fields of the messages, by number:
//
//   ExportTraceServiceRequest  1 resource_spans*
//   ResourceSpans              1 resource   2 scope_spans*   3 schema_url
//   Resource                   1 attributes*
//   ScopeSpans                 1 scope   2 spans*   3 schema_url
//   InstrumentationScope       1 name   2 version   3 attributes*
//   Span                       1 trace_id   2 span_id   3 trace_state   4 parent_span_id   5 name   6 kind
//                              7 start fixed64   8 end fixed64   9 attributes*   10 dropped   11 events*   12 dropped
//                              13 links*   14 dropped   15 status   16 flags fixed32
//   Event                      1 time fixed64   2 name   3 attributes*   4 dropped
//   Link                       1 trace_id   2 span_id   3 trace_state   4 attributes*   5 dropped   6 flags fixed32
//   Status                     2 message   3 code

class Decoder {
  public:
    /// `span_bytes` may be null.
    Decoder(SpanBatch& out, std::vector<uint32_t>* span_bytes) : out_(out), span_bytes_(span_bytes) {}

    Status request(std::string_view bytes) {
        // about what ordinary spans have, so that the longest list is not copied while it grows
        out_.attributes.reserve(std::min(bytes.size() / ATTRIBUTE_BYTES, FIRST_ATTRIBUTES_MAX));
        ProtoReader fields(bytes);
        while (fields.next())
            if (fields.field() == 1) TRY(resource_spans(fields.bytes()));
        return check_decoded(fields, "ExportTraceServiceRequest");
    }

  private:
    static constexpr size_t ATTRIBUTE_BYTES = 32;
    static constexpr size_t FIRST_ATTRIBUTES_MAX = 65'536;

    static Status check_decoded(const ProtoReader& fields, std::string_view message) {
        if (fields.ok()) return {};
        return make_error(Code::invalid, "malformed {} message", message);
    }

    /// Two bytes of a message can make a span, so the lists have a limit of their own.
    template <typename T>
    Status append(std::vector<T>& list) {
        bytes_ += sizeof(T);
        if (bytes_ > SPAN_LISTS_BYTES_MAX || list.size() == UINT32_MAX)
            return make_error(Code::too_large, "decoded spans exceed {} bytes", SPAN_LISTS_BYTES_MAX);
        list.emplace_back();
        return {};
    }

    /// False when it is too long.
    template <size_t N>
    static bool read_id(std::string_view bytes, std::array<uint8_t, N>& out) {
        out = {};
        if (bytes.size() > N) return false;
        if (!bytes.empty()) std::memcpy(out.data() + N - bytes.size(), bytes.data(), bytes.size());
        return true;
    }

    /// Adds one to `rows`, which end where the list does.
    [[gnu::always_inline]] Status attribute(std::string_view bytes, Rows& rows) {
        if (rows.count == 0) rows.begin = static_cast<uint32_t>(out_.attributes.size());
        TRY(append(out_.attributes));
        ++rows.count;
        return read_attribute(bytes, out_.attributes.back());
    }

    Status resource_spans(std::string_view bytes) {
        const size_t index = out_.resources.size();
        TRY(append(out_.resources));
        ProtoReader fields(bytes);
        while (fields.next()) {
            switch (fields.field()) {
                case 1: {
                    Rows rows;
                    ProtoReader resource(fields.bytes());
                    while (resource.next())
                        if (resource.field() == 1) TRY(attribute(resource.bytes(), rows));
                    TRY(check_decoded(resource, "Resource"));
                    out_.resources[index].attributes = rows;
                    break;
                }
                case 2: TRY(scope_spans(fields.bytes(), static_cast<uint32_t>(index))); break;
                case 3: out_.resources[index].schema_url = fields.bytes(); break;
                default: break;
            }
        }
        return check_decoded(fields, "ResourceSpans");
    }

    Status scope_spans(std::string_view bytes, uint32_t resource) {
        const size_t index = out_.scopes.size();
        TRY(append(out_.scopes));
        out_.scopes[index].resource = resource;
        ProtoReader fields(bytes);
        while (fields.next()) {
            switch (fields.field()) {
                case 1: TRY(scope(fields.bytes(), out_.scopes[index])); break;
                case 2: TRY(span(fields.bytes(), static_cast<uint32_t>(index))); break;
                case 3: out_.scopes[index].schema_url = fields.bytes(); break;
                default: break;
            }
        }
        return check_decoded(fields, "ScopeSpans");
    }

    Status scope(std::string_view bytes, model::SpanScope& to) {
        to.attributes = {};
        ProtoReader fields(bytes);
        while (fields.next()) {
            switch (fields.field()) {
                case 1: to.name = fields.bytes(); break;
                case 2: to.version = fields.bytes(); break;
                case 3: TRY(attribute(fields.bytes(), to.attributes)); break;
                default: break;
            }
        }
        return check_decoded(fields, "InstrumentationScope");
    }

    Status span(std::string_view bytes, uint32_t scope) {
        TRY(append(out_.spans));
        if (span_bytes_ != nullptr) span_bytes_->push_back(static_cast<uint32_t>(bytes.size()));
        model::Span& to = out_.spans.back();
        to.scope = scope;
        ids_fit_ = true;
        ProtoReader fields(bytes);
        // Events and links have attributes, too. They are read afterwards, so that those of the span lie together.
        const char* before = bytes.data();
        const char* lists = nullptr;
        for (; fields.next(); before = fields.position()) {
            switch (fields.field()) {
                case 1: ids_fit_ &= read_id(fields.bytes(), to.trace_id); break;
                case 2: ids_fit_ &= read_id(fields.bytes(), to.span_id); break;
                case 3: to.trace_state = fields.bytes(); break;
                case 4: ids_fit_ &= read_id(fields.bytes(), to.parent_id); break;
                case 5: to.name = fields.bytes(); break;
                case 6: to.kind = known(fields.uint64(), model::SpanKind::consumer); break;
                case 7: to.start_ns = static_cast<int64_t>(fields.fixed64()); break;
                case 8: to.end_ns = static_cast<int64_t>(fields.fixed64()); break;
                case 9: TRY(attribute(fields.bytes(), to.attributes)); break;
                case 10: to.dropped_attributes = fields.uint32(); break;
                case 11:
                case 13:
                    if (lists == nullptr) lists = before;
                    break;
                case 12: to.dropped_events = fields.uint32(); break;
                case 14: to.dropped_links = fields.uint32(); break;
                case 15: TRY(status(fields.bytes(), to)); break;
                case 16: to.flags = fields.fixed32(); break;
                default: break;
            }
        }
        TRY(check_decoded(fields, "Span"));
        if (lists != nullptr) TRY(events_and_links({lists, bytes.data() + bytes.size()}, to));
        if (!ids_fit_) to.span_id = {};  // validation rejects this span alone, so such an ID never reaches the WAL
        return {};
    }

    /// The first value for those that this version does not know.
    template <typename Enum>
    static Enum known(uint64_t number, Enum last) {
        return number <= static_cast<uint64_t>(last) ? static_cast<Enum>(number) : Enum{};
    }

    static Status status(std::string_view bytes, model::Span& to) {
        ProtoReader fields(bytes);
        while (fields.next()) {
            if (fields.field() == 2) to.status_message = fields.bytes();
            if (fields.field() == 3) to.status = known(fields.uint64(), model::SpanStatus::error);
        }
        return check_decoded(fields, "Status");
    }

    Status events_and_links(std::string_view bytes, model::Span& to) {
        to.events.begin = static_cast<uint32_t>(out_.events.size());
        to.links.begin = static_cast<uint32_t>(out_.links.size());
        ProtoReader fields(bytes);
        while (fields.next()) {
            if (fields.field() == 11) {
                TRY(event(fields.bytes()));
                ++to.events.count;
            } else if (fields.field() == 13) {
                TRY(link(fields.bytes()));
                ++to.links.count;
            }
        }
        return check_decoded(fields, "Span");
    }

    Status event(std::string_view bytes) {
        TRY(append(out_.events));
        model::SpanEvent& to = out_.events.back();
        ProtoReader fields(bytes);
        while (fields.next()) {
            switch (fields.field()) {
                case 1: to.time_ns = static_cast<int64_t>(fields.fixed64()); break;
                case 2: to.name = fields.bytes(); break;
                case 3: TRY(attribute(fields.bytes(), to.attributes)); break;
                case 4: to.dropped_attributes = fields.uint32(); break;
                default: break;
            }
        }
        return check_decoded(fields, "Event");
    }

    Status link(std::string_view bytes) {
        TRY(append(out_.links));
        model::SpanLink& to = out_.links.back();
        ProtoReader fields(bytes);
        while (fields.next()) {
            switch (fields.field()) {
                case 1: ids_fit_ &= read_id(fields.bytes(), to.trace_id); break;
                case 2: ids_fit_ &= read_id(fields.bytes(), to.span_id); break;
                case 3: to.trace_state = fields.bytes(); break;
                case 4: TRY(attribute(fields.bytes(), to.attributes)); break;
                case 5: to.dropped_attributes = fields.uint32(); break;
                case 6: to.flags = fields.fixed32(); break;
                default: break;
            }
        }
        return check_decoded(fields, "Link");
    }

    SpanBatch& out_;
    std::vector<uint32_t>* const span_bytes_;
    uint64_t bytes_ = 0;
    bool ids_fit_ = true;  // of the current span and its links
};

}  // namespace

Status decode_otlp_spans(std::string_view bytes, SpanBatch& out) {
    out.clear();
    return Decoder(out, nullptr).request(bytes);
}

Status decode_otlp_spans(std::string_view bytes, SpanBatch& out, std::vector<uint32_t>& span_bytes) {
    out.clear();
    span_bytes.clear();
    return Decoder(out, &span_bytes).request(bytes);
}

}  // namespace belfry::codec
