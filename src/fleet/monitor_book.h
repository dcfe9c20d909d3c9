#pragma once

#include "fleet/monitor.h"
#include "uptime/monitor_book.h"

namespace belfry::fleet {

using uptime::LocationStatus;
using uptime::MonitorBook;
using uptime::MonitorStatus;
using uptime::PingKind;
using uptime::PingRecord;

}  // namespace belfry::fleet
