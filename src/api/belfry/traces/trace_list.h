#pragma once

#include "api/trace_api.h"

namespace belfry::api {

// What the page Traces asks: rows of its table and the picture above it. `q` is TraceQL, {} when missing.

/// Traces by `sort`: newest, oldest, duration, spans, errors.
[[nodiscard]] Result<http::Response> list_traces(const TraceApiParts& parts, const http::Request& request);
/// Spans that match, one row each, by `sort`: newest (those of the newest trace first), oldest or duration.
[[nodiscard]] Result<http::Response> list_spans(const TraceApiParts& parts, const http::Request& request);
/// How many traces or spans (`of`) began when and took how long: cells of time and duration.
[[nodiscard]] Result<http::Response> trace_overview(const TraceApiParts& parts, const http::Request& request);

/// Traces or spans (`of`) that `selection` matches, compared with the others that `q` matches: which fields explain the
/// difference, and in which operations the time goes. The selection may lie in another time: now against last week.
[[nodiscard]] Result<http::Response> trace_difference(const TraceApiParts& parts, const http::Request& request);

/// The calls of all traces that match, as one tree with the time spent in each.
[[nodiscard]] Result<http::Response> trace_calls(const TraceApiParts& parts, const http::Request& request);

/// Which operation of a service calls which operation of another; with `service`, only the calls from and to it.
[[nodiscard]] Result<http::Response> operation_graph(const TraceApiParts& parts, const http::Request& request);

/// After that what counts all traces of a range stops and says how far back it is complete.
inline constexpr int64_t COUNTING_MS = 3'000;
/// The parameter `of`: whether spans are counted, not traces.
[[nodiscard]] Result<bool> of_spans_param(const http::Request& request);

}  // namespace belfry::api
