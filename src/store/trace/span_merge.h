#pragma once

#include "model/span.h"

#include <span>
#include <string_view>

namespace belfry::store {

// Tracers may report one span several times: at its start, at its end, and again with late tags. Retries repeat it.
// But the client and server of a call, or the consumers of a message, may also share a span ID, and stay separate spans.

/// What decides whether two reports with one span ID describe the same span.
struct SpanReport {
    model::SpanKind kind = model::SpanKind::unspecified;
    uint32_t flags = 0;
    int64_t start_ns = 0;
    int64_t end_ns = 0;
    std::string_view service;  // "" when it is unknown, or was not read
};
[[nodiscard]] bool is_same_span(const SpanReport& a, const SpanReport& b);

/// `places`: spans of the trace with one span ID, in arrival order. Appends one span for each that they describe to `out`,
/// and the merged attributes, events and links to `trace`. Merging a span with itself changes nothing.
void merge_reports(model::SpanBatch& trace, std::span<const uint32_t> places, std::vector<model::Span>& out);

}  // namespace belfry::store
