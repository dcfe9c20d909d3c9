#include "ingest/zipkin/decode.h"

#include "base/number.h"
#include "base/request_budget.h"
#include "ingest/zipkin/map.h"

#include <cmath>

namespace belfry::ingest::zipkin {
namespace {

using model::SpanKind;

/// Microseconds in any form of a number, also in quotes: Envoy and Kong write 1.79e+15. 0 when missing, -1 when invalid.
int64_t time_ns(const JsonView& us) {
    if (const std::optional<int64_t> whole = us.as_int()) return ns_of_us(*whole);
    if (us.is_null()) return 0;
    constexpr double US_MAX = 9e15;
    const std::optional<double> real = us.is_string() ? parse_double(us.as_string().value_or("")) : us.as_double();
    return real && std::abs(*real) < US_MAX ? ns_of_us(std::llround(*real)) : -1;
}

/// Text as it is; numbers and booleans, which some senders leave without quotes, in their JSON form.
std::string_view text_of(const JsonView& value, SpanBuilder& to) {
    if (value.is_null()) return "";
    std::optional<std::string> text = value.as_string();
    return to.keep(text ? std::move(*text) : value.dump());
}

/// A malformed ID becomes zeros: the writer then rejects this span alone, or it has no parent.
void read_ids(const JsonView& span, model::Span& to) {
    if (!read_hex_id(span.string_or("traceId", ""), to.trace_id)) to.trace_id = {};
    if (!read_hex_id(span.string_or("id", ""), to.span_id)) to.span_id = {};
    if (!read_hex_id(span.string_or("parentId", ""), to.parent_id)) to.parent_id = {};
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

Status read_list(const JsonView& spans, SpanBuilder& to, void (*read)(const JsonView&, SpanBuilder&)) {
    if (!spans.is_array()) return make_error(Code::invalid, "expected a list of spans");
    if (spans.size() > SPANS_MAX)
        return make_error(Code::too_large, "list has {} spans, limit {}", spans.size(), SPANS_MAX);
    for (size_t i = 0; i < spans.size(); ++i)
        read(spans.at(i), to);
    return {};
}

void read_v2(const JsonView& span, SpanBuilder& to) {
    TaggedSpan out;
    read_ids(span, out.span);
    out.span.name = to.keep(span.string_or("name", ""));
    out.span.kind = kind_of(span.string_or("kind", ""));
    add_local(read_endpoint(span.get("localEndpoint"), to), to, out);
    add_remote(read_endpoint(span.get("remoteEndpoint"), to), out);
    const JsonView tags = span.get("tags");
    for (const std::string& key : tags.keys())
        out.tags.push_back(text_attribute(to.keep(key), text_of(tags.get(key), to)));
    const JsonView annotations = span.get("annotations");
    for (size_t i = 0; i < annotations.size() && has_request_memory(); ++i) {
        const JsonView one = annotations.at(i);
        out.events.push_back(
            {.time_ns = time_ns(one.get("timestamp")), .name = text_of(one.get("value"), to), .attributes = {}});
    }
    set_times(time_ns(span.get("timestamp")), time_ns(span.get("duration")), out);
    if (span.bool_or("shared", false)) add_flag("zipkin.shared", out);
    if (span.bool_or("debug", false)) add_flag("zipkin.debug", out);
    to.add(out);
}

void read_v1(const JsonView& span, SpanBuilder& to) {
    SpanV1 out;
    read_ids(span, out.span);
    out.span.name = to.keep(span.string_or("name", ""));
    out.start_ns = time_ns(span.get("timestamp"));
    out.duration_ns = time_ns(span.get("duration"));
    out.debug = span.bool_or("debug", false);
    const JsonView annotations = span.get("annotations");
    for (size_t i = 0; i < annotations.size() && has_request_memory(); ++i) {
        const JsonView one = annotations.at(i);
        out.annotations.push_back({.time_ns = time_ns(one.get("timestamp")),
                                   .value = text_of(one.get("value"), to),
                                   .endpoint = read_endpoint(one.get("endpoint"), to)});
    }
    const JsonView tags = span.get("binaryAnnotations");
    for (size_t i = 0; i < tags.size() && has_request_memory(); ++i) {
        const JsonView one = tags.at(i);
        out.tags.push_back(
            {.attribute = text_attribute(to.keep(one.string_or("key", "")), text_of(one.get("value"), to)),
             .endpoint = read_endpoint(one.get("endpoint"), to)});
    }
    add_v1(out, to);
}

}  // namespace

Status decode_v2(const JsonView& spans, SpanBuilder& to) {
    return read_list(spans, to, read_v2);
}

Status decode_v1(const JsonView& spans, SpanBuilder& to) {
    return read_list(spans, to, read_v1);
}

}  // namespace belfry::ingest::zipkin
