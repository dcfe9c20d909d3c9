#pragma once

#include "base/counter.h"
#include "store/shelf/stats.h"

namespace belfry::store::trace_stats {

inline Counter spans_applied{"belfry_trace_store_spans_total", "Spans appended to the head"};
inline Counter traces_left_out{"belfry_trace_store_left_out_total",
                               "Traces dropped by tail sampling (trace.keep_ratio)"};

inline ShelfStats shelf{
    .files_bytes = {"belfry_trace_store_files_bytes", "Size of the store's files"},
    .work_failing = {"belfry_trace_store_work_failing",
                     "Background tasks of the trace store that are failing and being retried."},
    .files_past_retention = {"belfry_trace_store_files_past_retention_total",
                             "Files deleted by time-based retention (server.retention)"},
    .bytes_past_size = {"belfry_trace_store_bytes_past_size_total",
                        "Bytes deleted by size-based retention (trace.retention_bytes)"},
    .corrupt_reads = {"belfry_trace_store_corrupt_reads_total", "Reads that encountered a corrupt block"},
    .corrupt_blocks = {"belfry_trace_store_corrupt_blocks", "Known corrupt blocks in files that are in use"},
    .quarantined_files = {"belfry_trace_store_quarantined_files",
                          "Quarantined files, and files that lost blocks in a compaction"},
    .scrubbed_bytes = {"belfry_trace_store_scrubbed_bytes_total", "Bytes verified by the background scrubber"},
    .head_bytes = {"belfry_trace_store_head_bytes", "Memory used by spans in the head"},
    .bytes_written = {"belfry_trace_store_written_bytes_total", "Bytes written to files"},
    .seal_seconds = {"belfry_trace_store_seal_seconds", "Duration of head flushes"},
    .fold_seconds = {"belfry_trace_store_fold_seconds", "Duration of compactions"}};

}  // namespace belfry::store::trace_stats
