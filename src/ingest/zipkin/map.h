#pragma once

#include "ingest/traces/span_builder.h"

#include <cstdint>
#include <string_view>
#include <vector>

namespace belfry::ingest::zipkin {

/// One request's spans: an empty one takes two bytes on the wire and some hundred in memory.
inline constexpr size_t SPANS_MAX = 100'000;

struct Endpoint {
    std::string_view service;
    std::string_view address;  // as text
    int64_t port = 0;
};

/// IPv4 (4 bytes) and IPv6 (16) as text; "" for anything else, and for zeros.
[[nodiscard]] std::string_view address_text(std::string_view bytes, SpanBuilder& to);

/// The service is the resource, its address belongs to the span: it may have several.
void add_local(const Endpoint& endpoint, SpanBuilder& to, TaggedSpan& out);
/// peer.service and network.peer.*
void add_remote(const Endpoint& endpoint, TaggedSpan& out);
/// The attribute `key` is true.
void add_flag(std::string_view key, TaggedSpan& out);

/// A span without a start time is flagged `SPAN_UNTIMED`. It starts at its first annotation, or else when it is written.
void set_times(int64_t start_ns, int64_t duration_ns, TaggedSpan& out);

/// A span of Zipkin's version 1, in which annotations tell the kind: cs and cr (client), sr and ss (server), ms and ws
/// (producer), wr and mr (consumer), and the binary annotations sa, ca and ma the other side. The texts are those of the
/// builder or of the request.
struct SpanV1 {
    struct Annotation {
        int64_t time_ns = 0;
        std::string_view value;
        Endpoint endpoint;
    };
    struct Tag {
        model::Attribute attribute;
        Endpoint endpoint;
    };
    model::Span span;  // ids and name
    int64_t start_ns = 0;
    int64_t duration_ns = 0;
    bool debug = false;
    std::vector<Annotation> annotations;
    std::vector<Tag> tags;
};

/// Adds it as one span, or as one for each side that it has. Tags and annotations go to the side of their endpoint.
void add_v1(const SpanV1& span, SpanBuilder& to);

}  // namespace belfry::ingest::zipkin
