#pragma once

#include "base/counter.h"

namespace belfry::capture::process_stats {

inline Gauge metadata_bytes{"belfry_capture_process_metadata_bytes",
                            "Memory used by the metadata of captured processes."};
inline Counter evicted{"belfry_capture_processes_evicted_total",
                       "Processes whose metadata was evicted to stay within its memory limit."};

}  // namespace belfry::capture::process_stats
