#pragma once

#include "base/counter.h"

namespace belfry::queue {

inline Counter append_records{"belfry_queue_append_records_total", "Records durably written."};
inline Counter append_bytes{"belfry_queue_append_bytes_total", "Payload bytes durably written."};
inline Counter commits{"belfry_queue_commits_total", "Commit cycles: one write and one sync each."};
inline Counter commit_failures{"belfry_queue_commit_failures_total",
                               "Failed commit cycles; their records were rejected."};
inline Counter refused_pending{"belfry_queue_refused_total", "Records rejected, by reason.", {{"reason", "pending"}}};
inline Counter refused_lag{"belfry_queue_refused_total", "Records rejected, by reason.", {{"reason", "lag"}}};
inline Counter refused_log_size{"belfry_queue_refused_total", "Records rejected, by reason.", {{"reason", "log_size"}}};
inline Counter refused_topic_size{
    "belfry_queue_refused_total", "Records rejected, by reason.", {{"reason", "topic_size"}}};
inline Counter refused_tenant_size{
    "belfry_queue_refused_total", "Records rejected, by reason.", {{"reason", "tenant_size"}}};
inline Counter refused_disk{"belfry_queue_refused_total", "Records rejected, by reason.", {{"reason", "disk"}}};
inline Counter read_from_ring{
    "belfry_queue_read_records_total", "Records delivered to consumers.", {{"from", "memory"}}};
inline Counter read_from_log{"belfry_queue_read_records_total", "Records delivered to consumers.", {{"from", "disk"}}};
inline Counter skipped_records{"belfry_queue_skipped_records_total",
                               "Offsets that a consumer skipped without reading."};
inline Gauge pending_bytes_now{"belfry_queue_pending_bytes", "Accepted bytes that are not on disk yet."};
inline Gauge ring_bytes_now{"belfry_queue_ring_bytes", "Bytes of recent records cached in memory."};
inline Gauge log_bytes_now{"belfry_queue_log_bytes", "Size of the WAL on disk."};
inline Timing commit_timing{"belfry_queue_commit_seconds", "Duration of commit cycles."};

}  // namespace belfry::queue
