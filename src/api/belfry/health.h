#pragma once

#include "alarm/desk/health_checks.h"
#include "api/belfry/status_sources.h"

#include <vector>

namespace belfry::api {

/// What the health checks find: the components' problems, and those that follow from the other facts.
[[nodiscard]] std::vector<ProblemFacts> health_findings(const StatusFacts& facts);
[[nodiscard]] alarm::HealthLevel level_of(const ProblemFacts& finding);
[[nodiscard]] alarm::HealthLevel level_of(model::HealthCheck check, const std::vector<ProblemFacts>& findings);
/// False for a check of clusters or shards on a server without them.
[[nodiscard]] bool check_applies(const alarm::HealthCheckSpec& spec, const StatusFacts& facts);

}  // namespace belfry::api
