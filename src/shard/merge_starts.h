#pragma once

#include "catalog/changes.h"
#include "shard/threshold_metrics.h"

namespace belfry::shard {

/// Replaces each metric's time with the one from when its merging began, and saves the result in the catalog if it has changed. The
/// definitions cannot tell that time to the next leader, because the first one can be deleted. `wanted` is usable after an error too.
[[nodiscard]] Status sync_merge_starts(ThresholdMetrics::MergedByTenant& wanted,
                                       const catalog::Catalog& catalog,
                                       catalog::Changes& changes,
                                       int64_t now_ms);

}  // namespace belfry::shard
