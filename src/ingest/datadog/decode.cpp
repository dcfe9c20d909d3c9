#include "ingest/datadog/decode.h"

#include "base/number.h"
#include "codec/msgpack.h"
#include "codec/otlp_value.h"

#include <cmath>

namespace belfry::ingest::datadog {
namespace {

using codec::MsgpackReader;
using Kind = MsgpackReader::Kind;
using model::Attribute;
using model::AttributeValue;
using model::ValueKind;

/// What a request may grow to: two bytes can be a tag, and in version 0.5 a text may be meant any number of times.
class Growth {
  public:
    bool add_span() { return ++spans_ <= SPANS_MAX; }
    bool add_tag() { return ++tags_ <= TAGS_MAX; }
    bool add_text(size_t bytes) { return (text_bytes_ += bytes) <= TEXT_BYTES_MAX; }
    /// Nothing while the request is within its limits.
    [[nodiscard]] Status check() const {
        if (spans_ > SPANS_MAX) return make_error(Code::too_large, "request has more than {} spans", SPANS_MAX);
        if (tags_ > TAGS_MAX) return make_error(Code::too_large, "request has more than {} tags", TAGS_MAX);
        if (text_bytes_ > TEXT_BYTES_MAX)
            return make_error(Code::too_large, "spans contain more than {} MiB of strings", TEXT_BYTES_MAX >> 20);
        return {};
    }

  private:
    size_t spans_ = 0;
    size_t tags_ = 0;
    uint64_t text_bytes_ = 0;
};

Attribute number(std::string_view key, double value) {
    return {.key = key, .value = {.kind = ValueKind::real, .real = value}};
}

/// 0 when it is out of range.
int64_t truncated(double value) {
    return std::abs(value) < 0x1p63 ? static_cast<int64_t>(value) : 0;
}

/// IDs use all 64 bits. 0 when it is not a number.
int64_t integer_of(std::string_view text) {
    if (const auto whole = parse_uint(text)) return static_cast<int64_t>(*whole);
    return text == "true" ? 1 : truncated(parse_double(text).value_or(0));
}

/// Reads the traces of one request, each into the same list.
class Decoder {
  public:
    Decoder(std::string_view body, TraceMapper& to) : reader_(body), to_(to) {}

    template <typename ReadSpan>
    Status traces(ReadSpan read_span) {
        reader_.list([&] {
            size_t count = 0;
            reader_.list([&] {
                if (!growth_.add_span()) return reader_.skip();
                if (count == trace_.size()) trace_.emplace_back();
                TracerSpan& span = trace_[count++];
                span = {};
                read_span(span);
            });
            if (is_good() && growth_.check().ok()) to_.add_trace({trace_.data(), count});
        });
        TRY(growth_.check());
        if (!is_good()) return Error{Code::invalid, "the body is not a Datadog trace list in MessagePack"};
        return {};
    }

    Status maps() {
        return traces([&](TracerSpan& span) { read_map(span); });
    }
    Status rows() {
        if (reader_.list_size() != 2) return Error{Code::invalid, "expected a string table and a list of traces"};
        reader_.list([&] { texts_.push_back(reader_.text()); });
        return traces([&](TracerSpan& span) { read_row(span); });
    }

  private:
    [[nodiscard]] bool is_good() const { return reader_.ok() && !malformed_; }

    void add_tag(std::vector<Attribute>& to, const Attribute& tag) {
        if (growth_.add_tag()) to.push_back(tag);
    }

    std::string_view keep(std::string text) {
        return growth_.add_text(sizeof(std::string) + text.size()) ? to_.builder().keep(std::move(text))
                                                                   : std::string_view();
    }

    // A value of an unexpected type is converted or counts as missing, so that it does not fail the request.

    std::string_view text() {
        switch (reader_.kind()) {
            case Kind::text: return reader_.text();
            case Kind::boolean: return reader_.boolean() ? "true" : "false";
            case Kind::integer: return keep(std::to_string(reader_.integer()));
            case Kind::real: return keep(format_double(reader_.real()));
            default: reader_.skip(); return {};
        }
    }
    int64_t integer() {
        switch (reader_.kind()) {
            case Kind::integer: return reader_.integer();
            case Kind::boolean: return reader_.boolean() ? 1 : 0;
            case Kind::real: return truncated(reader_.real());
            case Kind::text: return integer_of(reader_.text());
            default: reader_.skip(); return 0;
        }
    }
    double real() {
        if (reader_.kind() == Kind::integer || reader_.kind() == Kind::real) return reader_.real();
        if (reader_.kind() == Kind::boolean) return reader_.boolean() ? 1 : 0;
        return parse_double(text()).value_or(std::nan(""));
    }
    /// The enclosing map or list skips a value that these two leave unread.
    template <typename Entry>
    void map(Entry entry) {
        if (reader_.kind() == Kind::map) reader_.map(entry);
    }
    template <typename Element>
    void list(Element element) {
        if (reader_.kind() == Kind::list) reader_.list(element);
    }

    // ------------------------------------------------------------ version 0.4

    void read_map(TracerSpan& span) {
        reader_.map([&](std::string_view key) {
            if (key == "service") span.service = text();
            if (key == "name") span.name = text();
            if (key == "resource") span.resource = text();
            if (key == "type") span.type = text();
            if (key == "trace_id") span.trace_id = static_cast<uint64_t>(integer());
            if (key == "span_id") span.span_id = static_cast<uint64_t>(integer());
            if (key == "parent_id") span.parent_id = static_cast<uint64_t>(integer());
            if (key == "start") span.start_ns = integer();
            if (key == "duration") span.duration_ns = integer();
            if (key == "error") span.error = integer() != 0;
            if (key == "meta") map([&](std::string_view k) { add_tag(span.meta, text_attribute(k, text())); });
            if (key == "metrics") map([&](std::string_view k) { add_tag(span.metrics, number(k, real())); });
            if (key == "span_events") list([&] { read_event(span); });
            if (key == "span_links") list([&] { read_link(span); });
        });
    }

    void read_event(TracerSpan& span) {
        TaggedSpan::Event event;
        map([&](std::string_view key) {
            if (key == "name") event.name = text();
            if (key == "time_unix_nano") event.time_ns = integer();
            if (key != "attributes") return;
            map([&](std::string_view k) { add_tag(event.attributes, {.key = k, .value = read_value()}); });
        });
        if (growth_.add_tag()) span.events.push_back(std::move(event));
    }

    /// `{type: 0, string_value: "x"}`; the member tells the type, too.
    AttributeValue read_value() {
        AttributeValue out;
        map([&](std::string_view key) {
            if (key == "string_value") out = {.kind = ValueKind::text, .text = text()};
            if (key == "bool_value") out = {.kind = ValueKind::boolean, .boolean = integer() != 0};
            if (key == "int_value") out = {.kind = ValueKind::integer, .integer = integer()};
            if (key == "double_value") out = {.kind = ValueKind::real, .real = real()};
            if (key == "array_value") out = read_array();
        });
        return out;
    }

    /// Its elements are no arrays.
    AttributeValue read_array() {
        std::string elements;
        map([&](std::string_view key) {
            if (key != "values" || in_array_) return;
            in_array_ = true;
            list([&] {
                std::string element;
                codec::write_value(read_value(), element);
                codec::ProtoWriter(elements).bytes(1, element);
            });
            in_array_ = false;
        });
        std::string any;
        codec::ProtoWriter(any).bytes(5, elements);
        return {.kind = ValueKind::array, .text = to_.builder().keep(std::move(any))};
    }

    void read_link(TracerSpan& span) {
        TaggedSpan::Link link;
        map([&](std::string_view key) {
            if (key == "trace_id") put_id(integer(), std::span(link.link.trace_id).last<8>());
            if (key == "trace_id_high") put_id(integer(), std::span(link.link.trace_id).first<8>());
            if (key == "span_id") put_id(integer(), link.link.span_id);
            if (key == "tracestate") link.link.trace_state = text();
            if (key == "flags") link.link.flags = static_cast<uint32_t>(integer() & 1);
            if (key != "attributes") return;
            map([&](std::string_view k) { add_tag(link.attributes, text_attribute(k, text())); });
        });
        if (growth_.add_tag()) span.links.push_back(std::move(link));
    }

    // ------------------------------------------------------------ version 0.5

    std::string_view listed_text() {
        const int64_t place = reader_.integer();
        if (place < 0 || place >= static_cast<int64_t>(texts_.size())) {
            malformed_ = true;
            return {};
        }
        const std::string_view text = texts_[static_cast<size_t>(place)];
        return growth_.add_text(text.size()) ? text : std::string_view();
    }

    void read_row(TracerSpan& span) {
        constexpr uint32_t FIELDS = 12;
        if (reader_.list_size() != FIELDS) malformed_ = true;
        span.service = listed_text();
        span.name = listed_text();
        span.resource = listed_text();
        span.trace_id = static_cast<uint64_t>(integer());
        span.span_id = static_cast<uint64_t>(integer());
        span.parent_id = static_cast<uint64_t>(integer());
        span.start_ns = integer();
        span.duration_ns = integer();
        span.error = integer() != 0;
        for (uint32_t left = reader_.map_size(); left > 0 && reader_.ok(); --left) {
            const std::string_view key = listed_text();
            add_tag(span.meta, text_attribute(key, listed_text()));
        }
        for (uint32_t left = reader_.map_size(); left > 0 && reader_.ok(); --left) {
            const std::string_view key = listed_text();
            add_tag(span.metrics, number(key, real()));
        }
        span.type = listed_text();
    }

    MsgpackReader reader_;
    TraceMapper& to_;
    Growth growth_;
    std::vector<TracerSpan> trace_;
    std::vector<std::string_view> texts_;  // of version 0.5
    bool malformed_ = false;               // although it is MessagePack
    bool in_array_ = false;
};

// ------------------------------------------------------------ JSON

/// A string as it is, other values in their JSON form.
std::string text_of(const JsonView& value) {
    if (value.is_null()) return "";
    std::optional<std::string> text = value.as_string();
    return text ? std::move(*text) : value.dump();
}

void read_span(const JsonView& from, TracerSpan& span, SpanBuilder& keeper) {
    const auto text = [&](std::string_view name) { return keeper.keep(text_of(from.get(name))); };
    const auto integer = [&](std::string_view name) { return integer_of(text_of(from.get(name))); };
    span.service = text("service");
    span.name = text("name");
    span.resource = text("resource");
    span.type = text("type");
    span.trace_id = static_cast<uint64_t>(integer("trace_id"));
    span.span_id = static_cast<uint64_t>(integer("span_id"));
    span.parent_id = static_cast<uint64_t>(integer("parent_id"));
    span.start_ns = integer("start");
    span.duration_ns = integer("duration");
    span.error = integer("error") != 0;
    const JsonView meta = from.get("meta");
    for (const std::string& key : meta.keys())
        span.meta.push_back(text_attribute(keeper.keep(key), keeper.keep(text_of(meta.get(key)))));
    const JsonView metrics = from.get("metrics");
    for (const std::string& key : metrics.keys())
        span.metrics.push_back(
            number(keeper.keep(key), parse_double(text_of(metrics.get(key))).value_or(std::nan(""))));
}

}  // namespace

Status decode_maps(std::string_view body, TraceMapper& to) {
    return Decoder(body, to).maps();
}

Status decode_rows(std::string_view body, TraceMapper& to) {
    return Decoder(body, to).rows();
}

Status decode_json(const JsonView& traces, TraceMapper& to) {
    if (!traces.is_array()) return Error{Code::invalid, "expected a list of traces, each a list of spans"};
    for (size_t i = 0; i < traces.size(); ++i) {
        const JsonView trace = traces.at(i);
        std::vector<TracerSpan> spans(trace.size());
        for (size_t j = 0; j < trace.size(); ++j) {
            if (!trace.is_array() || !trace.at(j).is_object())
                return Error{Code::invalid, "a trace must be a list of spans, and a span must be an object"};
            read_span(trace.at(j), spans[j], to.builder());
        }
        to.add_trace(spans);
    }
    return {};
}

}  // namespace belfry::ingest::datadog
