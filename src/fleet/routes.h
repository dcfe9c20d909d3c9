#pragma once

#include "fleet/hub.h"
#include "fleet/install_text.h"
#include "fleet/monitor_book.h"
#include "http/router.h"
#include "uptime/routes.h"

namespace belfry::fleet {

inline constexpr std::string_view AGENTS_PATH = "/api/v1/belfry/agents";

// The arguments outlive the routes.

/// Served by every node.
void add_channel_route(http::Router& router, Hub& hub);
/// Served by the leader. `pins` may be null.
void add_registry_routes(http::Router& router, Registry& registry, std::function<Result<ServerPins>()> pins);
/// Served by the leader. A heartbeat delivers the results of an agent's monitors, and its response assigns them.
void add_heartbeat_route(http::Router& router, Registry& registry, const MonitorBook& monitors);
/// Both of the above.
void add_agent_routes(http::Router& router,
                      Registry& registry,
                      const MonitorBook& monitors,
                      std::function<Result<ServerPins>()> pins = {});
using uptime::add_monitor_routes;

}  // namespace belfry::fleet
