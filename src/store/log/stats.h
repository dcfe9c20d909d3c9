#pragma once

#include "base/counter.h"
#include "store/shelf/stats.h"

namespace belfry::store::log_stats {

inline Counter lines_applied{"belfry_log_store_lines_total", "Log lines appended to the head"};
inline Counter bytes_written{"belfry_log_store_written_bytes_total", "Bytes written to files"};
inline Counter token_indexes_read{"belfry_log_store_token_indexes_read_total",
                                  "Token indexes of streams decompressed by queries and compactions"};
inline Gauge head_bytes{"belfry_log_store_head_bytes", "Memory used by log lines in the head"};
inline Timing seal_seconds{"belfry_log_store_seal_seconds", "Duration of head flushes"};
inline Timing fold_seconds{"belfry_log_store_fold_seconds", "Duration of compactions"};

inline ShelfStats shelf{
    .files_bytes = {"belfry_log_store_files_bytes", "Size of the store's files"},
    .work_failing = {"belfry_log_store_work_failing",
                     "Background tasks of the log store that are failing and being retried."},
    .files_past_retention = {"belfry_log_store_files_past_retention_total",
                             "Files deleted by time-based retention (server.retention)"},
    .bytes_past_size = {"belfry_log_store_bytes_past_size_total",
                        "Bytes deleted by size-based retention (logs.retention_bytes)"},
    .corrupt_reads = {"belfry_log_store_corrupt_reads_total", "Reads that encountered a corrupt block"}};

}  // namespace belfry::store::log_stats
