#pragma once

#include "base/json.h"
#include "model/span.h"
#include "query/analysis/trace_shape.h"

namespace belfry::api {

/// Spans as columns, some 45 bytes each instead of 300: what a page needs to draw all of a large trace. Attributes and
/// events are asked for when a span is opened.
///
///     {"id": "…", "resources": [{"service": "web", "attributes": []}], "names": ["GET /", …],
///      "ids": "16 hex digits for each span", "parents": [-1, 0, 0, …],   -1: a root, -2: its parent is not there
///      "start_ns": "of the first span", "after_ns": [0, …], "durations_ns": [100, …],
///      "name": [0, …], "resource": [0, …], "kinds": "213…", "statuses": "002…",    numbers of OpenTelemetry
///      "links": [[7, "trace id", "span id"], …]}
void write_shape(JsonWriter& json, const model::SpanBatch& trace, const analysis::TraceShape& shape);

}  // namespace belfry::api
