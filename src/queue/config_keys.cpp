#include "queue/config_keys.h"

#include "queue/queue.h"

namespace belfry::queue {

using namespace schema;

Keys<QueueConfig> queue_keys() {
    return {
        bytes_key("queue.pending_bytes_max", {MIB, 16 * GIB}, &QueueConfig::pending_bytes_max,
                  "Maximum size of accepted records not yet written to the write-ahead log (WAL). Beyond it, writes "
                  "get 503."),
        bytes_key("queue.commit_bytes_max", {64 * KIB, GIB}, &QueueConfig::commit_bytes_max,
                  "Maximum size of one WAL write and sync (group commit)."),
        duration_key("queue.gather", {0, 100}, &QueueConfig::gather_ms,
                     "How long a commit waits for concurrent writers, capped at the duration of two syncs. A single "
                     "writer never waits."),
        bytes_key("queue.ring_bytes", {0, 64 * GIB}, &QueueConfig::ring_bytes,
                  "Size of the in-memory cache of recent records, for consumers that are caught up."),
        bytes_key("queue.lag_bytes_max", {MIB, 1024 * GIB}, &QueueConfig::lag_bytes_max,
                  "Maximum lag of a store behind the WAL, in bytes. Beyond it, writes get 503."),
        duration_key("queue.lag_max", {SECOND, DAY}, &QueueConfig::lag_ms_max,
                     "Maximum age of the oldest record that a store has not applied. Beyond it, writes get 503 if the "
                     "lag is also at least an eighth of queue.lag_bytes_max."),
        bytes_key("queue.unstored_bytes_max", {MIB, 1024 * GIB}, &QueueConfig::unstored_bytes_max,
                  "Maximum WAL size retained only for data that stores have not flushed. Beyond it, stores are asked "
                  "to flush."),
        bytes_key("queue.log_bytes_max", {16 * MIB, 1024 * GIB}, &QueueConfig::log_bytes_max,
                  "Maximum size of the WAL. Beyond it, writes get 503 until stores have flushed."),
        duration_key("queue.retention", {0, 1000 * YEAR}, &QueueConfig::retention_ms,
                     "How long WAL records are retained after all stores have flushed them."),
        bytes_key("queue.retention_bytes", {0, 1024 * GIB}, &QueueConfig::retention_bytes,
                  "Maximum WAL size retained by queue.retention, and for lagging nodes of a cluster."),
        duration_key("queue.topic_retention", {MINUTE, 1000 * YEAR}, &QueueConfig::topic_retention_ms,
                     "Has no effect: kafka.retention sets the retention of user topics."),
        ratio_key("queue.disk_low_ratio", {0, 1}, &QueueConfig::disk_low_ratio,
                  "Disk usage above which the WAL retains only the records that stores still need. The default applies "
                  "only below 10 GiB of free space."),
        ratio_key("queue.disk_full_ratio", {0, 1}, &QueueConfig::disk_full_ratio,
                  "Disk usage above which writes get 503. The default applies only below 2 GiB of free space."),
        bytes_key("queue.disk_reserve_bytes", {0, 1024 * GIB}, &QueueConfig::disk_reserve_bytes,
                  "Free disk space below which writes get 503."),
        bytes_key("queue.disk_preallocate_bytes", {0, 16 * GIB}, &QueueConfig::disk_preallocate_bytes,
                  "WAL space preallocated for host metrics and alarms on a completely full disk, up to "
                  "journal.segment_bytes. Half as much again is kept for deletions."),
        bytes_key("queue.trim_bytes", {64 * KIB, 16 * GIB}, &QueueConfig::trim_bytes,
                  "The active WAL segment is dropped when it is larger than this and no longer needed."),
        duration_key(
            "queue.lazy_sync_interval", {0, HOUR}, &QueueConfig::lazy_sync_ms,
            "Longest delay before data that Belfry collects itself (host, self and scraped metrics, tailed "
            "logs) is synced to disk. A power failure can lose that much of these metrics. 0 syncs every write."),
        duration_key("queue.housekeeping", {10, HOUR}, &QueueConfig::housekeeping_ms,
                     "How often retention is applied and disk usage is checked; five times less often while idle."),
    };
}

}  // namespace belfry::queue
