#pragma once

#include "api/trace_api.h"

namespace belfry::api {

/// What Belfry's pages ask about traces: /api/v1/belfry/traces and what is below it.
void add_trace_routes(http::Router& router, const TraceApiParts& parts);

}  // namespace belfry::api
