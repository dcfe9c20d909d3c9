#pragma once

#include "uptime/monitor.h"

namespace belfry::fleet {

using uptime::Monitor;
using uptime::MONITORS_MAX;
using uptime::SERVER_LOCATION;

}  // namespace belfry::fleet
