#pragma once

#include "base/result.h"
#include "entity/observations.h"
#include "model/sample.h"
#include "query/log_source.h"
#include "query/metric_source.h"
#include "query/trace_source.h"

#include <set>
#include <string>

namespace belfry::entity {

/// All outlive their users.
struct Sources {
    const query::MetricSource& metrics;
    const query::LogSource& logs;
    const query::TraceSource& traces;
};

/// What scans have found in one tenant.
struct ScanResult {
    Observations observations;
    std::set<std::string> resource_keys;  // the identifying attribute keys that its spans use
};

// Scan the newest range first, and its metrics before its traces.

[[nodiscard]] Status scan_metrics(const Sources& sources,
                                  query::Context& context,
                                  model::TimeRange range,
                                  ScanResult& out);
/// Their indexes have no timestamps, so everything counts as seen at `seen_ms`. If one fails, the other is still scanned.
[[nodiscard]] Status scan_logs_and_traces(
    const Sources& sources, query::Context& context, model::TimeRange range, int64_t seen_ms, ScanResult& out);

}  // namespace belfry::entity
