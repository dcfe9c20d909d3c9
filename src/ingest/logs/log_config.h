#pragma once

#include "base/cardinality_budget.h"
#include "base/live_retention.h"

#include <cstdint>

namespace belfry::ingest {

struct LogConfig {
    uint64_t line_bytes_max = 256 * 1024;                      // longer lines are cut
    uint32_t labels_max = 30;                                  // of a stream
    uint64_t label_bytes_max = 2'048;                          // of a value
    uint64_t streams_max = 100'000;                            // of a day
    int64_t retention_ms = 15 * 86'400'000;                    // older lines are refused
    int64_t future_ms_max = 10 * 60'000;                       // lines that are further ahead of the clock are refused
    std::shared_ptr<const LiveRetention> live_retention = {};  // overrides `retention_ms`; may be null
    std::shared_ptr<CardinalityBudget> budget = {};            // may be null
    bool is_budget_enforced = true;                            // false: `streams_max` is configured, and replaces it
};

}  // namespace belfry::ingest
