#include "query/promql/engine.h"

#include "query/promql/exec.h"
#include "query/promql/parser.h"
#include "query/promql/print.h"
#include "query/promql/reach.h"

namespace belfry::promql {
namespace {

constexpr std::string_view LANGUAGE = "PromQL";

struct Plan {
    Grid grid;
    int64_t end_ms = 0;
    int64_t step_ms = 0;  // 0: instant
};

// The samples of a range vector as they are stored: what `x[5m]` answers in an instant query.
Status answer_range_vector(Exec& exec, const Expr& expr, const Plan& plan, QueryResult& result) {
    const RangeRowsPtr rows = TRY(exec.range(expr, plan.grid));
    Reader reader(exec.budget());
    const int64_t end = rows->windows().end_ms(0);
    const int64_t start = rows->windows().start_ms(0);
    for (size_t row = 0; row < rows->count(); row++) {
        RangeSeries series;
        TRY(rows->read(row, reader, series));
        model::SampleColumns samples;
        size_t f = 0;
        size_t h = 0;
        const bool mixed = !series.histogram_times.empty();
        while (f < series.times.size() || h < series.histogram_times.size()) {
            const bool is_float = h >= series.histogram_times.size() ||
                                  (f < series.times.size() && series.times[f] < series.histogram_times[h]);
            const int64_t t = is_float ? series.times[f] : series.histogram_times[h];
            if (t > start && t <= end) {
                samples.times_ms.push_back(t);
                samples.values.push_back(is_float ? series.values[f] : 0);
                if (mixed) samples.histograms.push_back(is_float ? nullptr : series.histograms[h]);
            }
            (is_float ? f : h)++;
        }
        if (samples.empty()) continue;
        const Rows::Head& head = rows->heads()[row];
        std::string bytes(head.labels.bytes());
        if (head.drop_name) LabelFilter::all_but({}, true).apply(head.labels, bytes);
        result.series.push_back({model::Labels(model::LabelsView(bytes)), std::move(samples)});
        uint64_t held_bytes = query::answer_bytes(result.series.back());
        for (const auto& histogram : result.series.back().samples.histograms)
            held_bytes += histogram ? histogram->memory_bytes() : 0;
        TRY(exec.budget().charge_memory(held_bytes));
    }
    return {};
}

Status answer(Exec& exec, const Expr& expr, const Plan& plan, QueryResult& result) {
    const bool instant = plan.step_ms == 0;
    result.time_ms = plan.grid.start_ms;
    if (!instant && (expr.type == ValueType::string || expr.type == ValueType::matrix)) {
        return make_error(Code::invalid,
                          "invalid expression type \"{}\" for range query, must be Scalar or instant Vector",
                          describe(expr.type));
    }
    switch (expr.type) {
        case ValueType::string:
            result.kind = QueryResult::Kind::string;
            result.string = Exec::string(expr);
            return {};
        case ValueType::scalar: {
            const std::vector<double> values = TRY(exec.scalar(expr, plan.grid));
            if (instant) {
                result.kind = QueryResult::Kind::scalar;
                result.scalar = values[0];
                return {};
            }
            result.kind = QueryResult::Kind::matrix;
            ResultSeries series;
            series.samples.values = values;
            for (size_t i = 0; i < plan.grid.count; i++)
                series.samples.times_ms.push_back(plan.grid.at(i));
            result.series.push_back(std::move(series));
            return {};
        }
        case ValueType::matrix:
            result.kind = QueryResult::Kind::matrix;
            TRY(answer_range_vector(exec, expr, plan, result));
            break;
        default:
            result.kind = instant ? QueryResult::Kind::vector : QueryResult::Kind::matrix;
            result.series = TRY(query::answer_of(exec, TRY(exec.vector(expr, plan.grid))));
    }
    if (result.kind == QueryResult::Kind::matrix) query::sort_by_labels(result.series);
    return {};
}

Result<QueryResult> run(const query::MetricSource& source,
                        query::Workers& workers,
                        const Expr& expr,
                        std::string_view text,
                        const Plan& plan,
                        const QueryOptions& options,
                        query::Context& context) {
    ExprPtr tree = clone(expr);
    TRY(resolve_durations(*tree, {.step_ms = plan.step_ms, .range_ms = plan.end_ms - plan.grid.start_ms}, text));
    tree = prepare(std::move(tree), plan.grid.start_ms, plan.end_ms);
    Exec exec(context, workers,
              {.source = source,
               .options = options,
               .query_grid = plan.grid,
               .query_end_ms = plan.end_ms,
               .query_step_ms = plan.step_ms});
    QueryResult result;
    TRY(answer(exec, *tree, plan, result));
    result.warnings = exec.annotations().warnings(LANGUAGE, text);
    result.infos = exec.annotations().infos(LANGUAGE, text);
    result.stats = query::stats_of(context);
    return result;
}

}  // namespace

Result<QueryResult> Engine::run_instant(const Expr& expr,
                                        std::string_view text,
                                        int64_t time_ms,
                                        const QueryOptions& options,
                                        query::Context& context) const {
    return run(source_, workers_, expr, text, {.grid = {time_ms, 1, 1}, .end_ms = time_ms, .step_ms = 0}, options,
               context);
}

Result<QueryResult> Engine::run_range(const Expr& expr,
                                      std::string_view text,
                                      QueryRange range,
                                      const QueryOptions& options,
                                      query::Context& context) const {
    const Grid grid = TRY(query::grid_of(range));
    const auto run_steps = [&](const Grid& steps) {
        return run(source_, workers_, expr, text, {.grid = steps, .end_ms = range.end_ms, .step_ms = range.step_ms},
                   options, context);
    };
    if (context.result_cache() == nullptr) return run_steps(grid);
    const ExprPtr resolved = clone(expr);
    TRY(resolve_durations(*resolved, {.step_ms = range.step_ms, .range_ms = range.end_ms - grid.start_ms}, text));
    const std::optional<query::Reach> reach = reach_of(*resolved, options.lookback_ms);
    if (!reach) return run_steps(grid);
    const auto evaluate = [&](const Grid& steps) -> Result<query::RangeResult> {
        QueryResult part = TRY(run_steps(steps));
        return query::RangeResult{std::move(part.series), std::move(part.warnings), std::move(part.infos)};
    };
    // Annotations have positions in the text, and callers may have edited the expression since they parsed it.
    const std::string key =
        fmt::format("PromQL {} {} {}\n{}", options.lookback_ms, options.default_step_ms, print(expr), text);
    query::RangeResult found = TRY(query::evaluate_cached(context, {source_, key, grid, *reach, evaluate}));
    return QueryResult{.kind = QueryResult::Kind::matrix,
                       .time_ms = grid.start_ms,
                       .series = std::move(found.series),
                       .warnings = std::move(found.warnings),
                       .infos = std::move(found.infos),
                       .stats = query::stats_of(context)};
}

Result<QueryResult> Engine::run_instant(std::string_view text,
                                        int64_t time_ms,
                                        const QueryOptions& options,
                                        query::Context& context) const {
    const ExprPtr expr = TRY(parse(text));
    return run_instant(*expr, text, time_ms, options, context);
}

Result<QueryResult> Engine::run_range(std::string_view text,
                                      QueryRange range,
                                      const QueryOptions& options,
                                      query::Context& context) const {
    const ExprPtr expr = TRY(parse(text));
    return run_range(*expr, text, range, options, context);
}

}  // namespace belfry::promql
