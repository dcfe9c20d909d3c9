#pragma once

#include "base/live_retention.h"
#include "model/matcher.h"

#include <cstdint>
#include <string>
#include <vector>

namespace belfry::store {

/// Lines that are kept shorter than the others: those of streams that match.
struct LogRetentionRule {
    model::Matchers streams;
    std::string tenant;  // "": all
    int64_t keep_ms = 0;
    friend bool operator==(const LogRetentionRule&, const LogRetentionRule&) = default;
};

/// Limits and rhythms of the log store.
struct LogStoreConfig {
    /// Files whose newest line is older are removed whole.
    int64_t retention_ms = 15 * 86'400'000LL;
    /// When all files together take more, the oldest parts are deleted, never the newest one. 0: no limit.
    uint64_t retention_bytes = 0;
    /// The first that matches a stream decides.
    std::vector<LogRetentionRule> retention_rules;
    /// The head becomes a file at least this often; the log must keep what came since.
    int64_t seal_interval_ms = 10 * 60'000;
    /// The head becomes a file early when it takes more memory; bounds the replay after a crash, too.
    uint64_t head_bytes_max = 128ULL << 20;
    /// Files of the head become parts of a day at least this often.
    int64_t fold_interval_ms = 3'600'000;
    std::shared_ptr<const LiveRetention> live_retention = {};  // overrides `retention_ms`; may be null
};

}  // namespace belfry::store
