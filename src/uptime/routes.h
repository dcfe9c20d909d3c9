#pragma once

#include "http/router.h"
#include "uptime/monitor_book.h"

namespace belfry::uptime {

/// Served by the leader. The arguments outlive the routes.
void add_monitor_routes(http::Router& router, MonitorBook& monitors, const Clock& clock);

}  // namespace belfry::uptime
