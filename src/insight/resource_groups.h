#pragma once

#include "insight/metric_timeline.h"
#include "insight/resource_metrics.h"
#include "insight/resource_owner.h"

#include <algorithm>
#include <cmath>
#include <unordered_map>

namespace belfry::insight {

/// The series of one metric that describe the same resource.
struct ResourceGroup {
    model::Labels labels;
    Timeline timeline;

    [[nodiscard]] ptrdiff_t baseline_steps() const {
        return std::ranges::count_if(timeline.baseline(), [](double value) { return !std::isnan(value); });
    }
};
using ResourceGroups = std::unordered_map<uint64_t, ResourceGroup>;

/// The usage of each resource in `input.windows`, in the unit of the metric's scale.
[[nodiscard]] Result<ResourceGroups> read_resource_groups(const CollectorInput& input,
                                                          query::Context& context,
                                                          const ResourceMetric& metric);
[[nodiscard]] std::optional<ResourceOwner> owner_of_group(const entity::Graph& graph,
                                                          const ResourceMetric& metric,
                                                          const ResourceGroup& group);
/// As in Finding. `chance` is from `chance_doublings`.
[[nodiscard]] double resource_strength(const ResourceScale& scale, const LevelShift& shift, double chance);

}  // namespace belfry::insight
