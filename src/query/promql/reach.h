#pragma once

#include "query/promql/ast.h"
#include "query/vector/cached_range.h"

#include <optional>

namespace belfry::promql {

/// Of an expression whose durations are resolved. None if a step's value can depend on the range of the query.
[[nodiscard]] std::optional<query::Reach> reach_of(const Expr& expr, int64_t lookback_ms);

}  // namespace belfry::promql
