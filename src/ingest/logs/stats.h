#pragma once

#include "base/counter.h"

namespace belfry::ingest {

inline Counter lines_accepted{"belfry_ingest_lines_total", "Log lines durably written"};
inline Counter lines_duplicate{"belfry_ingest_lines_duplicate_total",
                               "Log lines of retried HTTP requests that were already stored"};
inline Counter lines_cut{"belfry_ingest_lines_cut_total", "Log lines truncated (logs.line_bytes_max)"};
inline Counter lines_past_streams{
    "belfry_ingest_lines_past_streams_total",
    "Log lines whose labels were stored as fields because the stream limit was reached (logs.streams_max)"};
inline Counter lines_scrubbed{"belfry_ingest_lines_scrubbed_total",
                              "Log lines in which secrets were redacted (span.secrets)"};
inline Counter line_counts_lost{"belfry_ingest_line_counts_lost_total",
                                "Warning and error lines missing from the log.warn and log.error metrics"};
inline CounterFamily lines_refused{"belfry_ingest_lines_refused_total", "Log lines rejected, by reason", {"reason"}};

}  // namespace belfry::ingest
