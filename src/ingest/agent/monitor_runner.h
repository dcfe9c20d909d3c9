#pragma once

#include "fleet/heartbeat.h"
#include "fleet/monitor.h"
#include "uptime/monitor_runner.h"

namespace belfry::ingest::agent {

using uptime::MonitorRunner;

}  // namespace belfry::ingest::agent
