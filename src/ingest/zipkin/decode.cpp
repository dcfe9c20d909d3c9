#include "ingest/zipkin/decode.h"

#include "ingest/zipkin/map.h"

namespace belfry::ingest::zipkin {
namespace {

using model::SpanKind;

Error bad(size_t index, std::string_view what) {
    return make_error(Code::invalid, "span {}: {}", index, what);
}

int64_t time_ns(const JsonView& us) {
    return ns_of_us(us.as_int().value_or(0));
}

/// Text as it is; numbers and booleans, which some senders leave without quotes, in their JSON form.
std::string_view text_of(const JsonView& value, SpanBuilder& to) {
    if (value.is_null()) return "";
    std::optional<std::string> text = value.as_string();
    return to.keep(text ? std::move(*text) : value.dump());
}

Status read_ids(const JsonView& span, size_t index, model::Span& to) {
    if (!read_hex_id(span.string_or("traceId", ""), to.trace_id))
        return bad(index, "traceId must be 1 to 32 hex digits");
    if (!read_hex_id(span.string_or("id", ""), to.span_id)) return bad(index, "id must be 1 to 16 hex digits");
    if (!read_hex_id(span.string_or("parentId", ""), to.parent_id))
        return bad(index, "parentId must be 1 to 16 hex digits");
    return {};
}

Endpoint read_endpoint(const JsonView& endpoint, SpanBuilder& to) {
    std::string address = endpoint.string_or("ipv4", "");
    if (address.empty()) address = endpoint.string_or("ipv6", "");
    return {.service = to.keep(endpoint.string_or("serviceName", "")),
            .address = to.keep(std::move(address)),
            .port = endpoint.int_or("port", 0)};
}

SpanKind kind_of(std::string_view name) {
    static constexpr std::pair<std::string_view, SpanKind> KINDS[] = {{"CLIENT", SpanKind::client},
                                                                      {"SERVER", SpanKind::server},
                                                                      {"PRODUCER", SpanKind::producer},
                                                                      {"CONSUMER", SpanKind::consumer}};
    for (const auto& [known, kind] : KINDS)
        if (name == known) return kind;
    return SpanKind::internal;
}

Status read_list(const JsonView& spans, SpanBuilder& to, Status (*read)(const JsonView&, size_t, SpanBuilder&)) {
    if (!spans.is_array()) return make_error(Code::invalid, "expected a list of spans");
    if (spans.size() > SPANS_MAX)
        return make_error(Code::too_large, "list has {} spans, limit {}", spans.size(), SPANS_MAX);
    for (size_t i = 0; i < spans.size(); ++i)
        TRY(read(spans.at(i), i, to));
    return {};
}

Status read_v2(const JsonView& span, size_t index, SpanBuilder& to) {
    TaggedSpan out;
    TRY(read_ids(span, index, out.span));
    out.span.name = to.keep(span.string_or("name", ""));
    out.span.kind = kind_of(span.string_or("kind", ""));
    out.span.start_ns = time_ns(span.get("timestamp"));
    if (__builtin_add_overflow(out.span.start_ns, time_ns(span.get("duration")), &out.span.end_ns))
        out.span.end_ns = -1;
    add_local(read_endpoint(span.get("localEndpoint"), to), to, out);
    add_remote(read_endpoint(span.get("remoteEndpoint"), to), out);
    const JsonView tags = span.get("tags");
    for (const std::string& key : tags.keys())
        out.tags.push_back(text_attribute(to.keep(key), text_of(tags.get(key), to)));
    const JsonView annotations = span.get("annotations");
    for (size_t i = 0; i < annotations.size(); ++i) {
        const JsonView one = annotations.at(i);
        out.events.push_back(
            {.time_ns = time_ns(one.get("timestamp")), .name = text_of(one.get("value"), to), .attributes = {}});
    }
    if (span.bool_or("shared", false)) add_flag("zipkin.shared", out);
    if (span.bool_or("debug", false)) add_flag("zipkin.debug", out);
    to.add(out);
    return {};
}

Status read_v1(const JsonView& span, size_t index, SpanBuilder& to) {
    SpanV1 out;
    TRY(read_ids(span, index, out.span));
    out.span.name = to.keep(span.string_or("name", ""));
    out.start_ns = time_ns(span.get("timestamp"));
    out.duration_ns = time_ns(span.get("duration"));
    out.debug = span.bool_or("debug", false);
    const JsonView annotations = span.get("annotations");
    for (size_t i = 0; i < annotations.size(); ++i) {
        const JsonView one = annotations.at(i);
        out.annotations.push_back({.time_ns = time_ns(one.get("timestamp")),
                                   .value = text_of(one.get("value"), to),
                                   .endpoint = read_endpoint(one.get("endpoint"), to)});
    }
    const JsonView tags = span.get("binaryAnnotations");
    for (size_t i = 0; i < tags.size(); ++i) {
        const JsonView one = tags.at(i);
        out.tags.push_back(
            {.attribute = text_attribute(to.keep(one.string_or("key", "")), text_of(one.get("value"), to)),
             .endpoint = read_endpoint(one.get("endpoint"), to)});
    }
    add_v1(out, to);
    return {};
}

}  // namespace

Status decode_v2(const JsonView& spans, SpanBuilder& to) {
    return read_list(spans, to, read_v2);
}

Status decode_v1(const JsonView& spans, SpanBuilder& to) {
    return read_list(spans, to, read_v1);
}

}  // namespace belfry::ingest::zipkin
