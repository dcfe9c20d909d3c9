#pragma once

#include "insight/collector.h"

#include <optional>
#include <string_view>

namespace belfry::insight {

/// Moves `input.windows` so that the baseline ends before errors or latency rose, according to request metrics. The
/// incident starts at the onset if that is the scope's own, or if the baseline had no data. Without an onset, nothing moves.
[[nodiscard]] Result<Windows> align_to_onset(const CollectorInput& input,
                                             query::Context& context,
                                             const std::optional<model::EntityRef>& scope,
                                             std::string_view environment);

}  // namespace belfry::insight
