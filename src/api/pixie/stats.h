#pragma once

#include "base/counter.h"

namespace belfry::pixie {

inline CounterFamily pxl_scripts_total("belfry_pxl_scripts_total",
                                       "PxL scripts that were run, by outcome.",
                                       {"outcome"});
inline Counter pxl_truncated_tables_total("belfry_pxl_truncated_tables_total",
                                          "PxL result tables that were truncated at the row limit.");
inline Gauge pxl_streams("belfry_pxl_streams", "Open PxL streams and Pixie health checks.");
inline Counter pxl_streams_rejected_total("belfry_pxl_streams_rejected_total",
                                          "PxL streams that were rejected because too many were open.");

}  // namespace belfry::pixie
