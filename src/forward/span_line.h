#pragma once

#include "model/log_lines.h"
#include "model/span.h"

#include <string>

namespace belfry::forward {

/// Appends a span as one line of JSON:
///
///     {"trace_id":"..","span_id":"..","parent_id":"..","service":"cart","name":"GET /cart","kind":"server",
///      "status":"error","status_message":"..","start":"2026-12-18T14:00:00.123456789Z","duration_ns":5000000,
///      "attributes":{..},"resource":{..},"scope":"..","events":[{"time":"..","name":"..","attributes":{..}}],
///      "links":[{"trace_id":"..","span_id":"..","attributes":{..}}]}
///
/// Members without a value are left out, but for ids, service, name, times and kind.
void append_span_line(std::string& out, const model::SpanBatch& batch, const model::Span& span);

/// Appends a log line as one line of JSON. `metadata` is left out if the line has none.
///
///     {"time":"2026-12-18T14:00:00.123456789Z","labels":{"service_name":"cart"},"line":"..","metadata":{"trace_id":".."}}
void append_log_line(std::string& out, const model::LogLine& line);

}  // namespace belfry::forward
