#pragma once

#include "base/counter.h"
#include "store/shelf/stats.h"

namespace belfry::store::stats {

inline Counter samples_applied{"belfry_metric_store_samples_total", "Samples appended to the head"};
inline Counter samples_out_of_order{"belfry_metric_store_out_of_order_samples_total", "Out-of-order samples"};
inline Counter samples_unknown{"belfry_metric_store_unknown_series_samples_total",
                               "Samples whose series has no series record in the WAL"};
inline Counter exemplars_applied{"belfry_metric_store_exemplars_total",
                                 "Exemplars appended to the head, including duplicates"};
inline Counter exemplars_dropped{
    "belfry_metric_store_exemplars_dropped_total",
    "Exemplars evicted by newer ones, or dropped at compaction because their day has no samples"};
inline Counter metadata_dropped{"belfry_metric_store_metadata_dropped_total",
                                "Metric metadata dropped because of metric.metadata_max"};
inline Gauge head_exemplars{"belfry_metric_store_head_exemplars", "Exemplars in the head, not yet flushed"};
inline Gauge head_series{"belfry_metric_store_head_series", "Series in the head"};

inline ShelfStats shelf{
    .files_bytes = {"belfry_metric_store_files_bytes", "Size of the store's files"},
    .work_failing = {"belfry_store_work_failing",
                     "Background tasks of the metric store that are failing and being retried."},
    .files_past_retention = {"belfry_metric_store_files_past_retention_total",
                             "Files deleted by time-based retention (server.retention)"},
    .bytes_past_size = {"belfry_metric_store_bytes_past_size_total",
                        "Bytes deleted by size-based retention (metric.retention_bytes)"},
    .corrupt_reads = {"belfry_metric_store_corrupt_reads_total", "Reads that encountered a corrupt block"},
    .corrupt_blocks = {"belfry_metric_store_corrupt_blocks", "Known corrupt blocks in files that are in use"},
    .quarantined_files = {"belfry_metric_store_quarantined_files",
                          "Quarantined files, and files that lost blocks in a compaction"},
    .scrubbed_bytes = {"belfry_metric_store_scrubbed_bytes_total", "Bytes verified by the background scrubber"},
    .head_bytes = {"belfry_metric_store_head_bytes", "Memory used by the head's samples and buffers"},
    .bytes_written = {"belfry_metric_store_written_bytes_total",
                      "Bytes written to flushed, compacted and series files"},
    .seal_seconds = {"belfry_metric_store_seal_seconds", "Duration of head flushes"},
    .fold_seconds = {"belfry_metric_store_fold_seconds", "Duration of compactions"}};

}  // namespace belfry::store::stats
