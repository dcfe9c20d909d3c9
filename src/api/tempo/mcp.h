#pragma once

#include "api/trace_api.h"

namespace belfry::tempo {

/// POST /api/mcp: Tempo's read-only tools for the Model Context Protocol.
[[nodiscard]] Result<http::Response> mcp(const api::TraceApiParts& parts, const http::Request& request);

}  // namespace belfry::tempo
