#pragma once

#include "incident/firing.h"
#include "insight/ranking.h"

#include <map>
#include <optional>
#include <string_view>

namespace belfry::incident {

/// Ranks the findings of one examination for any number of alarms. One thread.
class Explainer {
  public:
    /// `findings` outlives this.
    explicit Explainer(const insight::Findings& findings) : findings_(findings) {}

    /// An alarm about a resource of a host, pod or container is explained only by that resource and by changes: a full disk
    /// does not cause low memory. A host's outage does not explain its earlier alarms. The report depends on the alarm's name,
    /// subject, environment and onset.
    [[nodiscard]] insight::Report report(const Firing& firing);

  private:
    const insight::Findings& findings_;
    // By resource, or for alarms that precede an outage.
    std::map<std::string_view, insight::Findings> selections_;
    std::map<std::string_view, insight::Ranking> rankings_;
};

/// The cause that the alarm's notifications state, without its evidence.
[[nodiscard]] std::optional<insight::Cause> claimed_cause(const Firing& firing, const insight::Report& report);

}  // namespace belfry::incident
