#pragma once

#include "base/counter.h"

namespace belfry::alarm {

inline Counter transform_hours_total("belfry_transform_hours_total", "Hours aggregated.");
inline Counter transform_hours_skipped_total("belfry_transform_hours_skipped_total",
                                             "Hours skipped because they were older than transform.catch_up.");
inline Counter transform_samples_total("belfry_transform_samples_total", "Aggregation results written.");
inline Counter transform_failures_total("belfry_transform_failures_total",
                                        "Hourly aggregations skipped, usually because of a limit.");

}  // namespace belfry::alarm
