#pragma once

#include "base/clock.h"
#include "entity/scanner.h"
#include "insight/findings.h"
#include "insight/insight_config.h"
#include "query/context.h"

#include <optional>
#include <string>

namespace belfry::entity {
class Index;
}
namespace belfry::query {
class Workers;
}

namespace belfry::insight {

/// Whose onset the windows of an examination are aligned to.
struct OnsetScope {
    std::optional<model::EntityRef> entity;
    std::string environment;
};

/// Runs the collectors. It keeps no state. Any thread.
class Analyzer {
  public:
    /// All outlive the analyzer.
    struct Parts {
        const Clock& clock;
        const InsightConfig& config;
        entity::Sources sources;
        query::Workers& workers;
        entity::Index& entities;
    };

    explicit Analyzer(const Parts& parts) : parts_(parts) {}

    /// The expensive half of an analysis; `rank` is the other. It ends after `insights.timeout`. `limits` apply to each
    /// collector, and one that fails becomes an omission. With background limits, it uses only the calling thread.
    /// Without `onset`, the windows are used exactly.
    [[nodiscard]] Findings examine(const std::string& tenant,
                                   const Windows& windows,
                                   const query::BudgetLimits& limits,
                                   const query::Client& client = {},
                                   const std::optional<OnsetScope>& onset = {}) const;

    /// The entity that some labels describe, under the name that findings use. Never waits.
    [[nodiscard]] std::optional<model::EntityRef> resolve(const std::string& tenant,
                                                          const model::EntityIdentity& identity) const;
    /// The matches for a reference that a user typed, the best first. Its name may be "namespace/name", in any case.
    [[nodiscard]] std::vector<model::EntityRef> find(const std::string& tenant,
                                                     const model::EntityRef& wanted,
                                                     bool any_type) const;

  private:
    const Parts parts_;
};

/// With the default baseline, which ends where the incident starts.
[[nodiscard]] Windows windows_of(int64_t start_ms, int64_t end_ms);

}  // namespace belfry::insight
