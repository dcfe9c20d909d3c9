#pragma once

#include "base/counter.h"
#include "store/shelf/stats.h"

namespace belfry::store::log_stats {

inline Counter lines_applied{"belfry_log_store_lines_total", "Log lines appended to the head"};
inline Counter token_indexes_read{"belfry_log_store_token_indexes_read_total",
                                  "Token indexes of streams decompressed by queries and compactions"};

inline ShelfStats shelf{
    .files_bytes = {"belfry_log_store_files_bytes", "Size of the store's files"},
    .work_failing = {"belfry_log_store_work_failing",
                     "Background tasks of the log store that are failing and being retried."},
    .files_past_retention = {"belfry_log_store_files_past_retention_total",
                             "Files deleted by time-based retention (server.retention)"},
    .bytes_past_size = {"belfry_log_store_bytes_past_size_total",
                        "Bytes deleted by size-based retention (logs.retention_bytes)"},
    .corrupt_reads = {"belfry_log_store_corrupt_reads_total", "Reads that encountered a corrupt block"},
    .corrupt_blocks = {"belfry_log_store_corrupt_blocks", "Known corrupt blocks in files that are in use"},
    .quarantined_files = {"belfry_log_store_quarantined_files",
                          "Quarantined files, and files that lost blocks in a compaction"},
    .scrubbed_bytes = {"belfry_log_store_scrubbed_bytes_total", "Bytes verified by the background scrubber"},
    .head_bytes = {"belfry_log_store_head_bytes", "Memory used by log lines in the head"},
    .bytes_written = {"belfry_log_store_written_bytes_total", "Bytes written to files"},
    .seal_seconds = {"belfry_log_store_seal_seconds", "Duration of head flushes"},
    .fold_seconds = {"belfry_log_store_fold_seconds", "Duration of compactions"}};

}  // namespace belfry::store::log_stats
