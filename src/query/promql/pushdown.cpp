#include "query/promql/pushdown.h"

#include "query/promql/exec.h"
#include "query/promql/parser.h"
#include "query/promql/partial_merge.h"
#include "query/promql/print.h"
#include "query/vector/aggregate.h"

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
        case AggregateOp::count: return AggregateOp::sum;
        case AggregateOp::avg:
        case AggregateOp::group:
        case AggregateOp::max:
        case AggregateOp::min:
        case AggregateOp::sum: return node.op;
        case AggregateOp::bottomk:
        case AggregateOp::topk: return is_number_literal(*node.param) ? std::optional(node.op) : std::nullopt;
        default: return std::nullopt;
    }
}

/// Sums and `counts` for a mean.
Result<std::unique_ptr<Table>> aggregate_partition(Exec& exec, const Expr& expr, std::vector<uint32_t>& counts) {
    constexpr double SUM_MAX = 1e300;  // so that the total of all partitions is finite
    const Grid& grid = exec.setup().query_grid;
    const auto* node = try_as<Aggregate>(expr);
    if (node == nullptr || node->op != AggregateOp::avg) return exec.table(expr, grid);
    const query::Aggregation what{.op = node->op, .by = {node->grouping, node->without}};
    query::CountedTable result = TRY(query::sums_for_mean(exec, what, TRY(exec.vector(*node->expr, grid))));
    std::unique_ptr<Table> sums = std::move(result.table);
    counts = std::move(result.counts);
    const auto is_too_large = [](double sum) { return std::isfinite(sum) && std::fabs(sum) > SUM_MAX; };
    for (size_t row = 0; row < sums->count(); ++row)
        if (!sums->histograms(row).empty() ||
            std::ranges::any_of(std::span(sums->values(row), grid.count), is_too_large))
            return make_error(Code::internal, "the mean does not follow from sums");
    return sums;
}

/// "PromQL info: TEXT (1:5)" without its prefix and its position, which refers to the partial query.
std::string text_of_info(std::string_view info) {
    info.remove_prefix(std::min(info.find(": ") + 2, info.size()));
    return std::string(info.substr(0, info.rfind(" (")));
}

}  // namespace

Result<bool> evaluate_partition(const query::MetricSource& source,
                                const PartialQuery& partial,
                                query::Context& context,
                                const PartialSink& sink) {
    const Grid& grid = partial.grid;
    Result<ExprPtr> expr = parse(partial.text);
    if (!expr.ok()) return false;  // the canonical text can exceed a limit
    query::Workers workers(0);     // the partitions already run in parallel
    const QueryOptions options{.lookback_ms = partial.lookback_ms};
    Exec exec(context, workers, {source, options, grid, grid.end_ms(), grid.step_ms});
    const ExprPtr tree = prepare(*std::move(expr), grid.start_ms, grid.end_ms());
    std::vector<uint32_t> counts;
    Result<std::unique_ptr<Table>> result = aggregate_partition(exec, *tree, counts);
    // The caller finds an evaluation error again, and reports it with the user's own query.
    if (!result.ok() && result.error().code != Code::internal && result.error().code != Code::invalid)
        return result.take_error();
    if (!result.ok() || !exec.annotations().warnings("PromQL", partial.text).empty()) return false;
    TRY(sink.add_infos(exec.annotations().infos("PromQL", partial.text)));
    Table& table = **result;
    for (size_t row = 0; row < table.count(); ++row) {
        if (table.row_empty(row)) continue;
        PartialRow out{.labels = model::Labels(table.head(row).labels),
                       .drop_name = table.head(row).drop_name,
                       .values = {table.values(row), table.values(row) + grid.count},
                       .histograms = std::move(table.histograms(row))};
        if (!counts.empty())
            out.counts.assign(counts.data() + row * grid.count, counts.data() + (row + 1) * grid.count);
        TRY(sink.add_row(std::move(out)));
    }
    return true;
}

Result<RowsPtr> eval_pushed_down(Exec& exec, const Aggregate& node, const Grid& grid) {
    const auto* source = query::pushdown_source<PartitionedSource>(exec.setup().source);
    if (source == nullptr || exec.observe_resets() || grid.count > static_cast<size_t>(STEPS_MAX)) return RowsPtr();
    const Expr* selector = selector_of_series_expression(*node.expr);
    const std::optional<AggregateOp> op = combining_op(node);
    if (selector == nullptr || !op) return RowsPtr();

    PartialMerge merge(exec, *op, grid);
    Annotations notes;
    const auto add_infos = [&](const std::vector<std::string>& infos) {
        for (const std::string& info : infos)
            notes.info(text_of_info(info), selector->at);
        return Status();
    };
    const PartialQuery partial{print(node), grid, exec.setup().options.lookback_ms};
    if (!TRY(source->evaluate(exec.context(), partial, {add_infos, std::bind_front(&PartialMerge::add, &merge)})))
        return RowsPtr();
    exec.annotations().merge(notes);
    RowsPtr rows = TRY(merge.take_table());
    if (!merge.needs_aggregation()) return rows;
    const query::Aggregation what{.op = *op, .by = {node.grouping, node.without}, .at = node.expr->at};
    if (!node.param) return query::aggregate(exec, what, std::move(rows));
    return query::aggregate(exec, what, std::move(rows), TRY(exec.scalar(*node.param, grid)));
}

}  // namespace belfry::promql
