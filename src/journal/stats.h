#pragma once

#include "base/counter.h"

namespace belfry::journal {

inline Counter blocks_appended{"belfry_journal_blocks_appended_total", "Blocks written to the WAL."};
inline Counter bytes_appended{"belfry_journal_appended_bytes_total", "Bytes written to the WAL, including headers."};
inline Counter bytes_read{"belfry_journal_read_bytes_total", "Bytes read back from segments on disk."};
inline Counter bad_blocks{"belfry_journal_bad_blocks_total", "Blocks that failed their checksum when read back."};
inline Counter segments_created{"belfry_journal_segments_created_total", "WAL segments started."};
inline Counter segments_recycled{"belfry_journal_segments_recycled_total",
                                 "WAL segments that reused a retired segment's file."};
inline Counter bytes_archived{"belfry_journal_archived_bytes_total",
                              "Bytes of live blocks copied to archive files to reclaim disk space."};
inline Timing sync_timing{"belfry_journal_sync_seconds", "Duration of WAL fdatasync calls."};

}  // namespace belfry::journal
