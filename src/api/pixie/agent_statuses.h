#pragma once

#include "http/message.h"
#include "query/pxl/environment.h"

#include <vector>

namespace belfry::pixie {

/// The rows of `px.GetAgentStatus()` for a response of `GET /api/v1/belfry/agents`.
[[nodiscard]] Result<std::vector<pxl::AgentStatus>> agent_statuses_of(const http::Response& response);

}  // namespace belfry::pixie
