#pragma once

#include "entity/graph.h"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace belfry::entity {

/// The queries that select an entity's data, and not that of another entity with the same name.
struct Selectors {
    std::vector<std::string> metrics;  // PromQL selectors without a metric name; the entity's series are their union
    std::string service_metrics;       // for belfry_service_*; only of services and dependencies
    std::string logs;                  // a LogQL log query
    std::string traces;                // a TraceQL condition without braces
    std::map<std::string, std::string> capture;  // values of `df.ctx` in PxL; `service` lacks its prefix
};

/// `entity` need not be in the graph. `resource_keys` are the identifying attribute keys that the tenant's spans use.
[[nodiscard]] Selectors selectors_of(const Graph& graph,
                                     const std::set<std::string>& resource_keys,
                                     const Entity& entity);

}  // namespace belfry::entity
