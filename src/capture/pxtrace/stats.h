#pragma once

#include "base/counter.h"

namespace belfry::pxtrace {

inline Gauge tracepoints_running("belfry_capture_tracepoints", "Running tracepoints that scripts have deployed.");
inline Counter tracepoint_events("belfry_capture_tracepoint_events_total", "Events received from tracepoints.");
inline Counter tracepoint_dropped_events("belfry_capture_tracepoint_dropped_events_total",
                                         "Events of tracepoints lost in the kernel, because a ring buffer was full.");
inline Counter tracepoint_dropped_map_updates("belfry_capture_tracepoint_dropped_map_updates_total",
                                              "Assignments of tracepoints that failed, because a map was full.");

}  // namespace belfry::pxtrace
