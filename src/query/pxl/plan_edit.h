#pragma once

#include "query/pxl/plan.h"

#include <functional>
#include <span>
#include <vector>

namespace belfry::pxl {

// Building blocks for creating and rewriting plans.

[[nodiscard]] ExpressionPtr column_expression(const table::Relation& relation, size_t column);
/// A copy in which each column is replaced.
[[nodiscard]] ExpressionPtr replace_columns(const ExpressionPtr& expression,
                                            const std::function<ExpressionPtr(const Expression& column)>& replacement);
/// Calls `visit` for each use of a column.
void visit_columns(const Expression& expression, const std::function<void(size_t column)>& visit);

/// A map that keeps these columns of `input`.
[[nodiscard]] Node projection(const NodePtr& input, std::span<const size_t> columns);
/// Each node once, after its inputs.
[[nodiscard]] std::vector<NodePtr> topological_order(const Plan& plan);

}  // namespace belfry::pxl
