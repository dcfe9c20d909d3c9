#pragma once

#include "base/counter.h"

namespace belfry::store::table_stats {

inline Counter evicted_rows{"belfry_capture_table_evicted_rows_total",
                            "Captured rows evicted to stay within the memory budget."};
inline Counter expired_rows{"belfry_capture_table_expired_rows_total",
                            "Captured rows deleted by time-based retention."};
inline Gauge disk_bytes{"belfry_capture_table_files_bytes", "Size of the files of captured tables."};
inline Counter unreadable_files{"belfry_capture_table_unreadable_files_total",
                                "Files of captured rows that were skipped at startup."};

}  // namespace belfry::store::table_stats
