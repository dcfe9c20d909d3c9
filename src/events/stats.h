#pragma once

#include "base/counter.h"

namespace belfry::events {

inline Counter exceptions_total("belfry_exceptions_total",
                                "Occurrences of exceptions that error tracking has counted.");
inline Counter exceptions_ungrouped_total("belfry_exceptions_ungrouped_total",
                                          "Occurrences that exceeded a limit of error groups.");
inline Counter events_dropped_total("belfry_events_dropped_total",
                                    "Events and exception reports that were dropped because a buffer was full.");

}  // namespace belfry::events
