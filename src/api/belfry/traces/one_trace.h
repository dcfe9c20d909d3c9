#pragma once

#include "api/trace_api.h"

namespace belfry::api {

// What the page of one trace asks. A trace may have more spans than a page can hold at once.

/// Its spans with all that they say; with `root`, `depth` or `limit` a part of them (trace_part.h). `format=otlp`: as
/// OpenTelemetry's JSON, which /v1/traces takes. `format=shape`: names and times alone, in columns.
[[nodiscard]] Result<http::Response> one_trace(const TraceApiParts& parts, const http::Request& request);
/// The events of all its spans by time, `limit` at most.
[[nodiscard]] Result<http::Response> trace_events(const TraceApiParts& parts, const http::Request& request);
/// The ids of the spans that have every word of `text` in their names, attributes or events.
[[nodiscard]] Result<http::Response> find_in_trace(const TraceApiParts& parts, const http::Request& request);

}  // namespace belfry::api
