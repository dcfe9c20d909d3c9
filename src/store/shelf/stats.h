#pragma once

#include "base/counter.h"

namespace belfry::store {

/// What a shelf and its housekeeping count. Each store has one in its stats.h, with names of its own.
struct ShelfStats {
    Gauge files_bytes;
    Gauge work_failing;
    Counter files_past_retention;
    Counter bytes_past_size;
    Counter corrupt_reads;
    Gauge corrupt_blocks;
    Gauge quarantined_files;
    Counter scrubbed_bytes;
    Gauge head_bytes;
    Counter bytes_written;
    Timing seal_seconds;
    Timing fold_seconds;
};

inline Counter disk_budget_evicted_bytes{"belfry_disk_budget_evicted_bytes_total",
                                         "Bytes of telemetry deleted by the disk budget (server.retention_bytes)."};

}  // namespace belfry::store
