#include "query/promql/pushdown.h"

#include "query/promql/exec.h"
#include "query/promql/print.h"
#include "query/vector/aggregate.h"

#include <map>

namespace belfry::promql {
namespace {

bool is_number_literal(const Expr& expr) {
    return unwrap(expr).kind == ExprKind::number;
}

/// Each result series depends on one input series only.
bool maps_each_series(FunctionId id) {
    using enum FunctionId;
    constexpr FunctionId IDS[] = {abs,
                                  avg_over_time,
                                  ceil,
                                  changes,
                                  clamp,
                                  clamp_max,
                                  clamp_min,
                                  count_over_time,
                                  delta,
                                  deriv,
                                  exp,
                                  first_over_time,
                                  floor,
                                  idelta,
                                  increase,
                                  irate,
                                  last_over_time,
                                  ln,
                                  log10,
                                  log2,
                                  mad_over_time,
                                  max_over_time,
                                  min_over_time,
                                  predict_linear,
                                  present_over_time,
                                  quantile_over_time,
                                  rate,
                                  resets,
                                  round,
                                  sgn,
                                  sqrt,
                                  stddev_over_time,
                                  stdvar_over_time,
                                  sum_over_time,
                                  timestamp};
    return std::ranges::find(IDS, id) != std::end(IDS);
}

/// The only selector of an expression that treats each series by itself, and does not depend on the query's range. Else null.
const Expr* selector_of_series_expression(const Expr& expr) {
    if (const auto* selector = try_as<VectorSelector>(expr))
        return selector->at_time.kind == AtModifier::Kind::none && !selector->offset.expr ? &expr : nullptr;
    if (const auto* matrix = try_as<MatrixSelector>(expr))
        return !matrix->range_expr && selector_of_series_expression(*matrix->selector) != nullptr ? &expr : nullptr;
    const auto* call = try_as<Call>(expr);
    const bool is_operator =
        expr.kind == ExprKind::paren || expr.kind == ExprKind::unary || expr.kind == ExprKind::binary;
    if (call != nullptr ? !maps_each_series(call->function->id) : !is_operator) return nullptr;
    std::vector<const Expr*> inputs = children(expr);
    std::erase_if(inputs, [](const Expr* input) { return is_number_literal(*input); });
    return inputs.size() == 1 ? selector_of_series_expression(*inputs[0]) : nullptr;
}

/// The aggregation that combines the partitions' results.
std::optional<AggregateOp> combining_op(const Aggregate& node) {
    if (std::ranges::find(node.grouping, model::METRIC_NAME) != node.grouping.end()) return std::nullopt;
    switch (node.op) {
        case AggregateOp::avg:
        case AggregateOp::count: return AggregateOp::sum;
        case AggregateOp::group:
        case AggregateOp::max:
        case AggregateOp::min:
        case AggregateOp::sum: return node.op;
        case AggregateOp::bottomk:
        case AggregateOp::topk: return is_number_literal(*node.param) ? std::optional(node.op) : std::nullopt;
        default: return std::nullopt;
    }
}

/// Replaces each partition's means by their shares of the overall mean. False if there are histograms, or if the two results do
/// not cover the same cells because samples have arrived in between.
bool weigh_means(PartialResults& means, const PartialResults& counts) {
    std::map<std::string_view, std::map<int64_t, double>> totals;
    for (const auto& partition : counts.by_partition)
        for (const ResultSeries& series : partition)
            for (size_t i = 0; i < series.samples.size(); ++i)
                totals[series.labels.bytes()][series.samples.times_ms[i]] += series.samples.values[i];
    const auto weigh = [&](ResultSeries& mean, const ResultSeries& count) {
        if (mean.labels != count.labels || mean.samples.times_ms != count.samples.times_ms ||
            !mean.samples.histograms.empty())
            return false;
        std::map<int64_t, double>& total = totals[count.labels.bytes()];
        for (size_t i = 0; i < mean.samples.size(); ++i)
            mean.samples.values[i] *= count.samples.values[i] / total[mean.samples.times_ms[i]];
        return true;
    };
    for (size_t partition = 0; partition < means.by_partition.size(); ++partition) {
        std::vector<ResultSeries>& rows = means.by_partition[partition];
        if (rows.size() != counts.by_partition[partition].size()) return false;
        for (size_t row = 0; row < rows.size(); ++row)
            if (!weigh(rows[row], counts.by_partition[partition][row])) return false;
    }
    return true;
}

/// In the order of their labels, like selected series.
Result<RowsPtr> table_of_partials(Exec& exec, PartialResults partials, const Grid& grid) {
    std::vector<ResultSeries> all;
    for (std::vector<ResultSeries>& partition : partials.by_partition)
        std::ranges::move(partition, std::back_inserter(all));
    query::sort_by_labels(all);
    TRY(exec.budget().charge_memory(all.size() * grid.count * sizeof(double)));
    auto table = std::make_unique<Table>(grid);
    LabelIndex labels(exec.arena());
    for (const ResultSeries& series : all) {
        const Cells cells = table->cells(table->add({labels.labels(labels.find_or_add(series.labels.bytes()))}));
        for (size_t i = 0; i < series.samples.size(); ++i) {
            const auto step = static_cast<size_t>((series.samples.times_ms[i] - grid.start_ms) / grid.step_ms);
            if (step >= grid.count) return make_error(Code::internal, "a partial result is outside the query's range");
            cells.values[step] = series.samples.values[i];
            if (!series.samples.histograms.empty() && series.samples.histograms[i])
                cells.set(step, series.samples.histograms[i]);
        }
    }
    return RowsPtr(std::move(table));
}

/// "PromQL info: TEXT (1:5)" without its prefix and its position, which refers to the partial query.
std::string text_of_info(std::string_view info) {
    info.remove_prefix(std::min(info.find(": ") + 2, info.size()));
    return std::string(info.substr(0, info.rfind(" (")));
}

}  // namespace

Result<RowsPtr> eval_pushed_down(Exec& exec, const Aggregate& node, const Grid& grid) {
    const auto* source = query::pushdown_source<PartitionedSource>(exec.setup().source);
    if (source == nullptr || exec.observe_resets() || grid.count > static_cast<size_t>(STEPS_MAX)) return RowsPtr();
    const Expr* selector = selector_of_series_expression(*node.expr);
    const std::optional<AggregateOp> op = combining_op(node);
    if (selector == nullptr || !op) return RowsPtr();

    const auto evaluate = [&](AggregateOp partial_op) {
        const ExprPtr partial = clone(node);
        as<Aggregate>(*partial).op = partial_op;
        return source->evaluate(exec.context(), {print(*partial), grid, exec.setup().options.lookback_ms});
    };
    std::optional<PartialResults> partials = TRY(evaluate(node.op));
    if (!partials) return RowsPtr();
    if (node.op == AggregateOp::avg) {
        const std::optional<PartialResults> counts = TRY(evaluate(AggregateOp::count));
        if (!counts || !weigh_means(*partials, *counts)) return RowsPtr();
    }
    for (const std::string& info : partials->infos)
        exec.annotations().info(text_of_info(info), selector->at);
    const query::Aggregation what{.op = *op, .by = {node.grouping, node.without}, .at = node.expr->at};
    RowsPtr rows = TRY(table_of_partials(exec, *std::move(partials), grid));
    if (!node.param) return query::aggregate(exec, what, std::move(rows));
    return query::aggregate(exec, what, std::move(rows), TRY(exec.scalar(*node.param, grid)));
}

}  // namespace belfry::promql
