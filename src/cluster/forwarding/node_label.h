#pragma once

#include "ingest/metric_sink.h"

#include <string>
#include <string_view>

namespace belfry::cluster {

inline constexpr std::string_view NODE_LABEL = "belfry_node";

/// Adds the label `belfry_node` to every series. It keeps the totals that each node aggregates by itself in separate series.
[[nodiscard]] ingest::MetricSink with_node_label(ingest::MetricSink sink, std::string node);
/// The same for any label. `name` outlives the result.
[[nodiscard]] ingest::MetricSink with_label(ingest::MetricSink sink, std::string_view name, std::string value);

}  // namespace belfry::cluster
