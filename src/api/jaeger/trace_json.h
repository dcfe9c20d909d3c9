#pragma once

#include "base/json.h"
#include "model/span.h"

#include <string>

namespace belfry::jaeger {

/// A trace as the first version of Jaeger's API has it. What OpenTelemetry has in fields of its own stands among the tags.
/// Times are those of one clock (`clock_moves_ns`), with a warning at each span that was moved, or `raw`, as they were sent.
void write_trace(JsonWriter& json, const model::SpanBatch& stored, bool raw = false);

}  // namespace belfry::jaeger
