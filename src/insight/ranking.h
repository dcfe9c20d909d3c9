#pragma once

#include "insight/candidate.h"
#include "insight/findings.h"
#include "insight/report.h"
#include "insight/topology.h"

#include <optional>
#include <string_view>
#include <vector>

namespace belfry::insight {

/// Turns the findings of one examination into reports for any number of scopes. It reads no data. Any thread.
class Ranking {
  public:
    /// `findings` outlives this.
    explicit Ranking(const Findings& findings);

    /// The likely causes of a symptom in `scope`, or of anything without one. `environment` defaults to the scope's.
    [[nodiscard]] Report report(const std::optional<model::EntityRef>& scope, std::string_view environment = {}) const;
    [[nodiscard]] bool knows(const model::EntityRef& entity) const { return !topology_.find(entity).empty(); }

  private:
    /// For each node, from 0 to 1: whether it can affect the scope.
    [[nodiscard]] std::vector<double> relevance_to(const std::set<size_t>& scope) const;
    [[nodiscard]] bool has_only_demo_services() const;

    const Findings& findings_;
    const Topology topology_;
    const std::vector<Candidate> candidates_;  // by node
};

/// For a single scope.
[[nodiscard]] Report rank(const Findings& findings, const std::optional<model::EntityRef>& scope);

}  // namespace belfry::insight
