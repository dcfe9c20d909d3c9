#pragma once

#include <cstdint>

namespace belfry::trend {

struct TrendConfig {
    int64_t interval_ms = 10'000;       // between two samples of a series
    uint64_t rows_max = 10'000;         // label sets of one tenant, for spans and for edges; each has 25 to 43 series
    uint64_t service_rows_max = 2'000;  // of those, for one service
    int64_t save_ms = 60'000;           // between two copies of the counts on disk: what a start reads again
    int64_t pair_ms = 60'000;           // client and server of a call are logged at most so far apart
    uint64_t waiting_spans_max = 1'000'000;  // spans that wait for that: some 80 bytes each
    uint64_t writers_max = 1;                // threads that write the samples of different tenants concurrently
    bool fills_gaps = false;  // no interval is skipped, so that the series of several engines can be merged
};

}  // namespace belfry::trend
