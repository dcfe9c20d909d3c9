#pragma once

#include "insight/collector.h"

#include <string>
#include <vector>

namespace belfry::insight {

/// Finds hosts that went silent, targets and databases that went down, and file systems that became read-only.
/// `names` are the sorted names of all metrics.
[[nodiscard]] Status collect_outages(const CollectorInput& input,
                                     const std::vector<std::string>& names,
                                     query::Context& context,
                                     Findings& out);

}  // namespace belfry::insight
