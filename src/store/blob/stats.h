#pragma once

#include "base/counter.h"
#include "store/shelf/stats.h"

namespace belfry::store::blob_stats {

inline Counter blobs_applied{"belfry_blob_store_blobs_total", "Blobs appended to the head."};

inline ShelfStats shelf{
    .files_bytes = {"belfry_blob_store_files_bytes", "Size of the store's files."},
    .work_failing = {"belfry_blob_store_work_failing",
                     "Background tasks of the blob store that are failing and being retried."},
    .files_past_retention = {"belfry_blob_store_files_past_retention_total", "Files deleted by time-based retention."},
    .bytes_past_size = {"belfry_blob_store_bytes_past_size_total", "Bytes deleted by size-based retention."},
    .corrupt_reads = {"belfry_blob_store_corrupt_reads_total", "Reads that encountered a corrupt blob."},
    .corrupt_blocks = {"belfry_blob_store_corrupt_blocks", "Known corrupt blocks in files that are in use"},
    .quarantined_files = {"belfry_blob_store_quarantined_files",
                          "Quarantined files, and files that lost blocks in a compaction"},
    .scrubbed_bytes = {"belfry_blob_store_scrubbed_bytes_total", "Bytes verified by the background scrubber"},
    .head_bytes = {"belfry_blob_store_head_bytes", "Memory used by blobs in the head."},
    .bytes_written = {"belfry_blob_store_written_bytes_total", "Bytes written to files."},
    .seal_seconds = {"belfry_blob_store_seal_seconds", "Duration of head flushes"},
    .fold_seconds = {"belfry_blob_store_fold_seconds", "Duration of compactions"}};

}  // namespace belfry::store::blob_stats
