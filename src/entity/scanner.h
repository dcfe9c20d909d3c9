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

/// Adds what the stores' label indexes hold for a range, as seen at `seen_ms`. Scan the newest range first. A source
/// that fails does not stop the others.
[[nodiscard]] Status scan_range(
    const Sources& sources, query::Context& context, model::TimeRange range, int64_t seen_ms, ScanResult& out);

}  // namespace belfry::entity
