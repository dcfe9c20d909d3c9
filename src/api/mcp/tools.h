#pragma once

#include "base/clock.h"
#include "http/access.h"

namespace belfry::api::mcp {

/// POST /mcp. Each tool runs a route of `router` as the caller, so that route's permissions, limits and auditing apply.
void add_routes(http::Router& router, const http::AccessPolicy& policy, Clock& clock);

}  // namespace belfry::api::mcp
