#pragma once

#include "ingest/traces/span_builder.h"

#include <cstddef>
#include <vector>

namespace belfry::ingest::jaeger {

// What Jaeger's batches mean, in Thrift and in protobuf alike.

/// Of a batch: a span can take a byte on the wire and some hundred in memory.
inline constexpr size_t BATCH_SPANS_MAX = 100'000;

struct Reference {
    bool child_of = false;  // or it follows from it
    model::SpanLink link;
};

/// The parent is the span's own parent ID, else the first CHILD_OF reference within the trace, else the first FOLLOWS_FROM.
/// Every reference but a CHILD_OF parent becomes a link, with `opentracing.ref_type` unless it is an ordinary FOLLOWS_FROM.
void set_parent(const std::vector<Reference>& references, TaggedSpan& to);

}  // namespace belfry::ingest::jaeger
