#pragma once

#include "insight/collector.h"

#include <optional>
#include <string_view>
#include <vector>

namespace belfry::insight {

struct Onset {
    int64_t at_ms = 0;
    int64_t healthy_until_ms = 0;
};

/// What one kind of metric shows about the start of a problem.
struct Onsets {
    std::vector<Onset> all;
    bool are_own = false;  // of the scope
    int64_t data_start_ms = INT64_MAX;
};

/// Where the usage of a resource rose and stayed high in `input.windows`. With a scope, only the resources of that entity
/// and of where it runs count.
[[nodiscard]] Result<Onsets> find_resource_onsets(const CollectorInput& input,
                                                  query::Context& context,
                                                  const std::optional<model::EntityRef>& scope,
                                                  std::string_view environment);

/// Moves `input.windows` so that the baseline ends before errors, latency or resource usage rose. The incident starts at
/// the onset if that is the scope's own, or if the baseline had no data. Without an onset, only a baseline without data moves.
[[nodiscard]] Result<Windows> align_to_onset(const CollectorInput& input,
                                             query::Context& context,
                                             const std::optional<model::EntityRef>& scope,
                                             std::string_view environment);

}  // namespace belfry::insight
