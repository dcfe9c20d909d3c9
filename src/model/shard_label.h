#pragma once

#include "model/labels.h"

namespace belfry::model {

/// In sharded mode, each shard has its own series of a span metric or log count.
inline constexpr std::string_view SHARD_LABEL = "belfry_shard";
/// As its value, the merged series of a span metric.
inline constexpr std::string_view ALL_SHARDS = "all";

[[nodiscard]] inline bool is_span_metric(std::string_view name) {
    return name.starts_with("traces_spanmetrics_") || name.starts_with("traces_service_graph_") ||
           name.starts_with("belfry_service_");
}

enum class ShardMerge : uint8_t { none, sum, min, max };

/// How the shards' series of a metric are merged. Native histograms are not.
[[nodiscard]] inline ShardMerge shard_merge_of(std::string_view name) {
    if (!is_span_metric(name) || name.ends_with("_distribution")) return ShardMerge::none;
    if (name.starts_with("belfry_service_") && !name.ends_with("_total")) return ShardMerge::none;
    return name.ends_with("_min") ? ShardMerge::min : name.ends_with("_max") ? ShardMerge::max : ShardMerge::sum;
}

/// Whether a series is a shard's part of a merged one. Those of late spans are independent pulses.
[[nodiscard]] inline bool is_partial_series(LabelsView labels) {
    const std::string_view shard = labels.get(SHARD_LABEL);
    return !shard.empty() && shard != ALL_SHARDS && labels.get("late").empty() &&
           shard_merge_of(labels.metric_name()) != ShardMerge::none;
}

}  // namespace belfry::model
