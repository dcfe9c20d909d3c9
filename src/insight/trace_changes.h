#pragma once

#include "entity/index.h"
#include "insight/findings.h"
#include "insight/trace_profile.h"

#include <cstdint>
#include <string>
#include <vector>

namespace belfry::insight {

/// A finding, and the operation that shows it best.
struct TraceChange {
    Finding finding;
    double score = 0;
    double relevance = 0;                         // from 0 to 1
    const OperationProfile* operation = nullptr;  // of the incident
    /// If the change is in the operation's own requests, and not in its calls: the TraceQL condition for the bad ones.
    std::string bad_requests;
    double threshold_s = 0;  // above which a time is bad
};

struct TraceProfiles {
    TraceProfile baseline;
    TraceProfile incident;
};

/// Compares each operation with itself. Returns one change per kind, entity and peer, the strongest first.
[[nodiscard]] std::vector<TraceChange> find_trace_changes(const entity::Snapshot& entities,
                                                          const TraceProfiles& profiles);
/// Fills `calls` and `traced`.
void add_traced_graph(const entity::Graph& graph, const TraceProfiles& profiles, Findings& out);

}  // namespace belfry::insight
