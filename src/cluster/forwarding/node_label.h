#pragma once

#include "ingest/metric_sink.h"

#include <string>
#include <string_view>

namespace belfry::cluster {

inline constexpr std::string_view NODE_LABEL = "belfry_node";

/// Adds the label `belfry_node` to every series. It keeps the totals that each node aggregates by itself in separate series.
[[nodiscard]] ingest::MetricSink with_node_label(ingest::MetricSink sink, std::string node);

}  // namespace belfry::cluster
