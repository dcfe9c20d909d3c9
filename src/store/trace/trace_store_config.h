#pragma once

#include "base/live_retention.h"

#include <cstdint>
#include <string>
#include <vector>

namespace belfry::store {

/// Traces that are kept shorter than the others: those whose root is of that service.
struct TraceRetentionRule {
    std::string service;
    std::string tenant;  // "": all
    int64_t keep_ms = 0;
    friend bool operator==(const TraceRetentionRule&, const TraceRetentionRule&) = default;
};

/// Limits and rhythms of the trace store.
struct TraceStoreConfig {
    /// Files whose newest trace is older are removed whole.
    int64_t retention_ms = 15 * 86'400'000LL;
    /// When all files together take more, the oldest parts are deleted, never the newest one. 0: no limit.
    uint64_t retention_bytes = 0;
    /// The first that names a trace's service and tenant decides.
    std::vector<TraceRetentionRule> retention_rules;
    /// The share of ordinary traces that tail sampling keeps (sampling.h).
    double keep_ratio = 1;
    /// It keeps at least so many traces of each root operation per `seal_interval_ms`.
    uint64_t keep_least = 100;
    /// The head becomes a file at least this often; the log must keep what came since.
    int64_t seal_interval_ms = 10 * 60'000;
    /// The head becomes a file early when it holds more spans than this; bounds the replay after a crash (about 1 s).
    uint64_t seal_spans_max = 500'000;
    /// The same by memory, which spans take some 300 bytes of.
    uint64_t head_bytes_max = 256ULL << 20;
    /// Files of the head become parts of a day at least this often.
    int64_t fold_interval_ms = 3'600'000;
    /// The same early, when they hold more spans together.
    uint64_t fold_spans_max = 16'000'000;
    std::shared_ptr<const LiveRetention> live_retention = {};  // overrides `retention_ms`; may be null
    /// Of the process. A compaction holds the index of a whole part, so this limits the size of parts.
    uint64_t memory_bytes = UINT64_MAX;
};

}  // namespace belfry::store
