#pragma once

#include "insight/candidate.h"

#include <vector>

namespace belfry::insight {

/// Separates causes from effects: a finding loses weight when another one explains it, and a state change gains weight
/// from its consequences. Returns one candidate per node. docs/internals/insights.md lists the rules.
[[nodiscard]] std::vector<Candidate> attribute_findings(const Findings& findings, const Topology& topology);

}  // namespace belfry::insight
