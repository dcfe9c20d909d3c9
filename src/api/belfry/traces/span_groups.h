#pragma once

#include "api/trace_api.h"

namespace belfry::api {

/// `GET /api/v1/belfry/traces/exceptions`, `databases`, `queues`, `outside`: spans of a range put together, with their
/// durations and an example. Parameters: `start`, `end`, `service`, `limit`.
void add_span_group_routes(http::Router& router, const TraceApiParts& parts);

}  // namespace belfry::api
