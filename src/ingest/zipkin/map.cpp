#include "ingest/zipkin/map.h"

#include "model/span_parts.h"

#include <arpa/inet.h>

namespace belfry::ingest::zipkin {
namespace {

using model::SpanKind;
using model::ValueKind;

/// What one side tells by its annotations.
struct Side {
    std::string_view begin;
    std::string_view end;
    std::string_view other;  // the binary annotation with the other side's address
    SpanKind kind;
    std::string_view required;  // without it, `ws` and `wr` are ordinary annotations of a call
};
constexpr Side SIDES[] = {{"cs", "cr", "sa", SpanKind::client, ""},
                          {"sr", "ss", "ca", SpanKind::server, ""},
                          {"ms", "ws", "ma", SpanKind::producer, "ms"},
                          {"wr", "mr", "ma", SpanKind::consumer, "mr"}};

/// A side that a span has, with the endpoint that reported it.
struct Reported {
    const Side* side = nullptr;
    const Endpoint* local = nullptr;
};

std::vector<Reported> sides_of(const SpanV1& span) {
    std::vector<Reported> out;
    for (const Side& side : SIDES) {
        const auto found =
            std::find_if(span.annotations.begin(), span.annotations.end(), [&](const SpanV1::Annotation& one) {
                return side.required.empty() ? one.value == side.begin || one.value == side.end
                                             : one.value == side.required;
            });
        if (found != span.annotations.end()) out.push_back({&side, &found->endpoint});
    }
    return out;
}

/// The side whose start or end an annotation marks; null for ordinary annotations.
const Side* marked_side(const std::vector<Reported>& sides, std::string_view annotation) {
    for (const Reported& one : sides)
        if (annotation == one.side->begin || annotation == one.side->end) return one.side;
    return nullptr;
}

/// The side with this endpoint, else with its service, else the first. Null when the span has no sides.
const Side* owning_side(const std::vector<Reported>& sides, const Endpoint& endpoint) {
    for (const bool exact : {true, false})
        for (const Reported& one : sides)
            if (one.local->service == endpoint.service &&
                (!exact || (one.local->address == endpoint.address && one.local->port == endpoint.port)))
                return one.side;
    return sides.empty() ? nullptr : sides.front().side;
}

bool is_address(std::string_view tag) {
    return tag == "sa" || tag == "ca" || tag == "ma";
}

void add_attribute(std::string_view key, std::string_view address, TaggedSpan& out) {
    if (!address.empty()) out.tags.push_back(text_attribute(key, address));
}

void add_port(std::string_view key, int64_t port, TaggedSpan& out) {
    if (port > 0) out.tags.push_back({.key = key, .value = {.kind = ValueKind::integer, .integer = port}});
}

/// Zipkin rounds a duration up to a microsecond, so a span without one has not ended. Messages need none.
void mark_unfinished(model::Span& span) {
    if ((span.flags & model::SPAN_UNTIMED) == 0 && span.kind != SpanKind::producer && span.kind != SpanKind::consumer)
        span.flags |= model::SPAN_UNFINISHED;
}

/// The first side has the span's own times. `reported` is empty for a span without sides.
void add_side(const SpanV1& from, const std::vector<Reported>& sides, const Reported& reported, SpanBuilder& to) {
    const Side* const side = reported.side;
    const bool first = sides.empty() || side == sides.front().side;
    TaggedSpan out;
    out.span = from.span;
    out.span.kind = side != nullptr ? side->kind : SpanKind::internal;
    const Endpoint* local = reported.local;
    int64_t begin_ns = 0;
    int64_t end_ns = 0;
    for (const SpanV1::Annotation& one : from.annotations) {
        const Side* const marked = marked_side(sides, one.value);
        if ((marked != nullptr ? marked : owning_side(sides, one.endpoint)) != side) continue;
        if (begin_ns == 0 || one.time_ns < begin_ns) begin_ns = one.time_ns;
        end_ns = std::max(end_ns, one.time_ns);
        if (local == nullptr || local->service.empty()) local = &one.endpoint;
        if (marked == nullptr) out.events.push_back({.time_ns = one.time_ns, .name = one.value, .attributes = {}});
    }
    for (const SpanV1::Tag& tag : from.tags) {
        if (is_address(tag.attribute.key)) {
            if (side != nullptr && tag.attribute.key == side->other) add_remote(tag.endpoint, out);
        } else if (owning_side(sides, tag.endpoint) == side) {
            if (local == nullptr) local = &tag.endpoint;
            if (tag.attribute.key != "lc") out.tags.push_back(tag.attribute);  // the local component: a service's name
        }
    }
    add_local(local != nullptr ? *local : Endpoint{}, to, out);
    out.span.start_ns = first && from.start_ns != 0 ? from.start_ns : begin_ns;
    const int64_t length_ns = first ? from.duration_ns : 0;
    if (length_ns <= 0 || __builtin_add_overflow(out.span.start_ns, length_ns, &out.span.end_ns))
        out.span.end_ns = std::max(end_ns, out.span.start_ns);
    if (out.span.start_ns == 0 || (side == nullptr && from.start_ns == 0)) out.span.flags |= model::SPAN_UNTIMED;
    if (out.span.end_ns == out.span.start_ns) mark_unfinished(out.span);
    if (!first) add_flag("zipkin.shared", out);
    if (from.debug) add_flag("zipkin.debug", out);
    to.add(out);
}

}  // namespace

std::string_view address_text(std::string_view bytes, SpanBuilder& to) {
    if ((bytes.size() != 4 && bytes.size() != 16) || bytes.find_first_not_of('\0') == bytes.npos) return "";
    char text[INET6_ADDRSTRLEN]{};
    ::inet_ntop(bytes.size() == 4 ? AF_INET : AF_INET6, bytes.data(), text, sizeof text);
    return to.keep(text);
}

void add_local(const Endpoint& endpoint, SpanBuilder& to, TaggedSpan& out) {
    out.resource = to.resource(endpoint.service);
    add_attribute("network.local.address", endpoint.address, out);
    add_port("network.local.port", endpoint.port, out);
}

void add_remote(const Endpoint& endpoint, TaggedSpan& out) {
    add_attribute("peer.service", endpoint.service, out);
    add_attribute("network.peer.address", endpoint.address, out);
    add_port("network.peer.port", endpoint.port, out);
}

void add_flag(std::string_view key, TaggedSpan& out) {
    out.tags.push_back({.key = key, .value = {.kind = ValueKind::boolean, .boolean = true}});
}

void set_times(int64_t start_ns, int64_t duration_ns, TaggedSpan& out) {
    if (start_ns == 0) {
        out.span.flags |= model::SPAN_UNTIMED;
        for (const TaggedSpan::Event& event : out.events)
            if (event.time_ns > 0 && (start_ns == 0 || event.time_ns < start_ns)) start_ns = event.time_ns;
    }
    out.span.start_ns = start_ns;
    if (__builtin_add_overflow(start_ns, duration_ns, &out.span.end_ns)) out.span.end_ns = -1;
    if (duration_ns == 0) mark_unfinished(out.span);
}

void add_v1(const SpanV1& span, SpanBuilder& to) {
    const std::vector<Reported> sides = sides_of(span);
    for (const Reported& one : sides)
        add_side(span, sides, one, to);
    if (sides.empty()) add_side(span, sides, {}, to);
}

}  // namespace belfry::ingest::zipkin
