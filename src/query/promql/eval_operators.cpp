#include "query/promql/exec.h"
#include "query/promql/pushdown.h"
#include "query/vector/aggregate.h"
#include "query/vector/binary.h"

namespace belfry::promql {
namespace {

// What is aggregated; a selector whose series are only counted need not show values.
Result<RowsPtr> input(Exec& exec, const Aggregate& node, const Grid& grid) {
    const Expr* expr = node.expr.get();
    while (expr->kind == ExprKind::paren)
        expr = as<Paren>(*expr).expr.get();
    const bool counts = node.op == AggregateOp::count || node.op == AggregateOp::group;
    const auto* selector = counts ? try_as<VectorSelector>(*expr) : nullptr;
    // a smoothed one depends on the kinds of its neighbours
    if (selector != nullptr && selector->edges != RangeEdges::smoothed)
        return eval_selector(exec, *selector, grid, SelectorShows::presence);
    return exec.vector(*expr, grid);
}

}  // namespace

Result<RowsPtr> eval_aggregate(Exec& exec, const Aggregate& node, const Grid& grid) {
    if (RowsPtr combined = TRY(eval_pushed_down(exec, node, grid))) return combined;
    const query::Aggregation what{.op = node.op,
                                  .by = {.labels = node.grouping, .without = node.without},
                                  .at = node.expr->at,
                                  .param_at = node.param ? node.param->at : Span()};
    RowsPtr rows = TRY(input(exec, node, grid));
    if (!node.param) return query::aggregate(exec, what, std::move(rows));
    if (node.op == AggregateOp::count_values)
        return query::count_values(exec, what, std::move(rows), Exec::string(*node.param));
    const std::vector<double> param = TRY(exec.scalar(*node.param, grid));
    return query::aggregate(exec, what, std::move(rows), param);
}

Result<RowsPtr> eval_binary(Exec& exec, const Binary& node, const Grid& grid) {
    const query::BinaryOperation what{.op = node.op, .return_bool = node.return_bool, .at = node.at};
    if (node.matching) {
        RowsPtr lhs = TRY(exec.vector(*node.lhs, grid));
        RowsPtr rhs = TRY(exec.vector(*node.rhs, grid));
        return query::combine(exec, what, *node.matching, std::move(lhs), std::move(rhs));
    }
    const bool scalar_is_left = node.lhs->type == ValueType::scalar;
    RowsPtr rows = TRY(exec.vector(scalar_is_left ? *node.rhs : *node.lhs, grid));
    std::vector<double> scalar = TRY(exec.scalar(scalar_is_left ? *node.lhs : *node.rhs, grid));
    return query::combine_with_scalar(what, std::move(rows), std::move(scalar),
                                      scalar_is_left ? query::ScalarSide::left : query::ScalarSide::right);
}

}  // namespace belfry::promql
