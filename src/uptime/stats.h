#pragma once

#include "base/counter.h"

namespace belfry::uptime {

inline Counter uptime_checks_total("belfry_uptime_checks_total", "Uptime checks that this process has completed.");
inline Counter uptime_late_checks_total("belfry_uptime_late_checks_total",
                                        "Uptime checks that started more than five seconds late.");
inline Counter uptime_dropped_results_total(
    "belfry_uptime_dropped_results_total",
    "Uptime results that were dropped because they could not be delivered or stored.");

}  // namespace belfry::uptime
