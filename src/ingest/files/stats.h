#pragma once

#include "base/counter.h"

namespace belfry::ingest::files {

inline Gauge files_open("belfry_files_followed", "Files being tailed.");
inline Counter lines_too_old("belfry_files_lines_too_old_total",
                             "File records skipped because they are older than server.retention.");

}  // namespace belfry::ingest::files
