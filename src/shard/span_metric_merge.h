#pragma once

#include "model/sample.h"
#include "model/sample_record.h"
#include "model/shard_label.h"
#include "trend/trend_config.h"

#include <span>

namespace belfry::shard {

/// All shards write their span metrics at the multiples of this.
inline constexpr int64_t SPAN_METRIC_INTERVAL_MS = trend::TrendConfig().interval_ms;

/// The series that one server would have written for the spans of all `parts`. A shard drops an idle counter on its own, so a merged
/// counter adds up increments. It starts from the sum of the parts, and is raised to continue `known`, an earlier result.
[[nodiscard]] model::SampleColumns merge_span_metric(model::ShardMerge merge,
                                                     std::span<const model::SampleColumns> parts,
                                                     const model::SampleColumns& known);

/// Samples at the original interval that have the records' increase, or for a gauge, their count, sum and extremes.
[[nodiscard]] model::SampleColumns expand_records(model::ShardMerge merge, const model::SampleRecords& records);

}  // namespace belfry::shard
