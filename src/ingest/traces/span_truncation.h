#pragma once

#include "ingest/traces/span_config.h"
#include "model/span.h"

namespace belfry::ingest {

/// Makes a span fit `attributes_max` and `span_bytes_max`, and adds what it removes to the span's dropped counts. The
/// span's own attributes have priority, then those of exceptions. The longest strings are shortened first.
void truncate_span(model::SpanBatch& batch, model::Span& span, const SpanConfig& config);

}  // namespace belfry::ingest
