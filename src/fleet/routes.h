#pragma once

#include "fleet/hub.h"
#include "fleet/install_text.h"
#include "fleet/monitor_book.h"
#include "http/router.h"

namespace belfry::fleet {

inline constexpr std::string_view AGENTS_PATH = "/api/v1/belfry/agents";

// The arguments outlive the routes.

/// Served by every node.
void add_channel_route(http::Router& router, Hub& hub);
/// Served by the leader. `pins` may be null.
void add_agent_routes(http::Router& router,
                      Registry& registry,
                      const MonitorBook& monitors,
                      std::function<Result<ServerPins>()> pins = {});
void add_monitor_routes(http::Router& router, MonitorBook& monitors, const Clock& clock);

}  // namespace belfry::fleet
