#include "query/promql/reach.h"

#include "model/shard_label.h"

namespace belfry::promql {
namespace {

bool uses_range(const DurationPtr& duration) {
    return duration &&
           (duration->op == DurationExpr::Op::range || uses_range(duration->lhs) || uses_range(duration->rhs));
}

bool depends_on_range(const Expr& expr) {
    if (const auto* selector = try_as<VectorSelector>(expr)) {
        // Counters that are merged across shards have no fixed origin.
        const auto names_shard = [](const model::Matcher& matcher) { return matcher.name() == model::SHARD_LABEL; };
        return selector->at_time.kind != AtModifier::Kind::none || uses_range(selector->offset.expr) ||
               std::ranges::any_of(selector->matchers, names_shard);
    }
    if (const auto* matrix = try_as<MatrixSelector>(expr)) return uses_range(matrix->range_expr);
    if (const auto* subquery = try_as<Subquery>(expr))
        return subquery->at_time.kind != AtModifier::Kind::none || uses_range(subquery->offset.expr) ||
               uses_range(subquery->range_expr) || uses_range(subquery->step_expr);
    if (const auto* aggregate = try_as<Aggregate>(expr)) return aggregate->op == AggregateOp::limitk;
    const auto* call = try_as<Call>(expr);
    constexpr FunctionId OF_WHOLE_RANGE[] = {FunctionId::start, FunctionId::end, FunctionId::range, FunctionId::info};
    return call != nullptr && std::ranges::count(OF_WHOLE_RANGE, call->function->id) > 0;
}

}  // namespace

std::optional<query::Reach> reach_of(const Expr& expr, int64_t lookback_ms) {
    if (depends_on_range(expr)) return std::nullopt;
    query::Reach out;
    for (const Expr* child : children(expr)) {
        const std::optional<query::Reach> inner = reach_of(*child, lookback_ms);
        if (!inner) return std::nullopt;
        out = {std::max(out.before_ms, inner->before_ms), std::max(out.after_ms, inner->after_ms)};
    }
    if (const auto* selector = try_as<VectorSelector>(expr)) {
        out.add_window(lookback_ms, selector->offset.ms);
        if (selector->edges == RangeEdges::smoothed) out.after_ms += lookback_ms;
    } else if (const auto* matrix = try_as<MatrixSelector>(expr)) {
        out.before_ms += matrix->range_ms;
    } else if (const auto* subquery = try_as<Subquery>(expr)) {
        out.add_window(out.before_ms + subquery->range_ms + out.after_ms, subquery->offset.ms - out.after_ms);
    }
    return out;
}

}  // namespace belfry::promql
