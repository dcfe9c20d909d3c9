#include "journal/config_keys.h"

#include "journal/segment_log.h"

namespace belfry::journal {

using namespace schema;

Keys<JournalConfig> journal_keys() {
    return {
        enum_key("journal.sync",
                 {{"batch", SyncPolicy::batch}, {"interval", SyncPolicy::interval}, {"never", SyncPolicy::never}},
                 &JournalConfig::sync_policy,
                 "When the write-ahead log (WAL) is synced to disk: batch syncs before each acknowledgment, interval "
                 "syncs every journal.sync_interval (a power failure can lose that much data), and never leaves it to "
                 "the kernel."),
        duration_key("journal.sync_interval", {1, MINUTE}, &JournalConfig::sync_interval_ms,
                     "Interval between syncs when journal.sync = \"interval\"."),
        bytes_key("journal.segment_bytes", {MIB, 4 * GIB}, &JournalConfig::segment_bytes,
                  "Size of a WAL segment file. Segments are preallocated."),
        bytes_key("journal.block_bytes_max", {64 * KIB, GIB}, &JournalConfig::block_bytes_max,
                  "Maximum size of a WAL record. Larger records are rejected."),
        count_key("journal.spare_segments_max", "files", {0, 64}, &JournalConfig::spare_segments_max,
                  "Number of retired segments kept for reuse, which is faster than creating new files."),
        duration_key("journal.spare_keep", {SECOND, DAY}, &JournalConfig::spare_keep_ms,
                     "Spare segments are deleted when none has been needed for this long."),
    };
}

}  // namespace belfry::journal
