#pragma once

#include "model/span.h"

namespace belfry::api {

/// Zipkin's clients and servers may share a span ID, but readers of Jaeger's and Tempo's APIs need unique IDs. The client
/// keeps its ID; the server gets a new one, always the same, and becomes the client's child and the parent of its own calls.
/// Returns `trace` if its IDs are unique, and otherwise `copy`, which refers to the same strings.
[[nodiscard]] const model::SpanBatch& with_unique_span_ids(const model::SpanBatch& trace, model::SpanBatch& copy);

}  // namespace belfry::api
