#pragma once

#include "query/pxl/aggregate.h"

namespace belfry::pxl {

/// `px._build_request_path_clusters`: learns the routes of request paths.
[[nodiscard]] AggregateFunction route_aggregate();

}  // namespace belfry::pxl
