#include "alarm/rules/ask.h"

#include "query/logql/series.h"
#include "query/traceql/series.h"
#include "query/traceql/series_label.h"

namespace belfry::alarm {
namespace {

Result<promql::QueryResult> ask_spans(const query::TraceSource& traces,
                                      const Condition& condition,
                                      const promql::QueryRange& times,
                                      const promql::QueryOptions& options,
                                      query::Context& context) {
    const query::Windows windows{
        .grid = TRY(query::grid_of({times.start_ms - SPANS_LATE_MS, times.end_ms - SPANS_LATE_MS, times.step_ms})),
        .reference = {},
        .range_ms = options.default_step_ms};
    query::Workers alone(0);  // spans are read by one thread
    query::Workspace space(context, alone);
    traceql::SeriesAnswer answer =
        TRY(traceql::run(traces, *condition.spans, {.windows = windows, .by_end = true}, space));
    promql::QueryResult out;
    out.kind = times.start_ms == times.end_ms ? promql::QueryResult::Kind::vector : promql::QueryResult::Kind::matrix;
    for (query::ResultSeries& series : answer.series) {
        model::LabelsBuilder labels;
        for (const model::Label& label : series.labels.view())
            labels.set(label.name, traceql::plain_label(label.value));
        series.labels = labels.build();
        for (int64_t& time_ms : series.samples.times_ms)
            time_ms += SPANS_LATE_MS;
        out.series.push_back(std::move(series));
    }
    return out;
}

}  // namespace

Result<promql::QueryResult> ask_lines(const query::LogSource* lines,
                                      const logql::Query& query,
                                      const promql::QueryRange& times,
                                      query::Context& context) {
    using Kind = promql::QueryResult::Kind;
    if (lines == nullptr) return make_error(Code::unavailable, "log storage is not enabled");
    const bool instant = times.start_ms == times.end_ms;
    const query::Grid grid = TRY(query::grid_of(times));
    query::Workers alone(0);  // lines are read by one thread
    query::Workspace space(context, alone);
    logql::SeriesAnswer answer = TRY(logql::run(*lines, *query.series(), {grid, instant}, space));
    promql::QueryResult out;
    out.kind = instant ? Kind::vector : Kind::matrix;
    out.time_ms = times.end_ms;
    out.series = std::move(answer.series);
    if (!answer.number) return out;
    if (instant) {
        out.kind = Kind::scalar;
        out.scalar = *answer.number;
        return out;
    }
    query::ResultSeries& everywhere = out.series.emplace_back();
    for (size_t i = 0; i < grid.count; ++i) {
        everywhere.samples.times_ms.push_back(grid.at(i));
        everywhere.samples.values.push_back(*answer.number);
    }
    return out;
}

Result<promql::QueryResult> ask(const Asked& asked,
                                const Condition& condition,
                                const promql::QueryRange& times,
                                const promql::QueryOptions& options,
                                query::Context& context) {
    if (condition.spans) {
        if (asked.traces == nullptr) return make_error(Code::unavailable, "trace storage is not enabled");
        return ask_spans(*asked.traces, condition, times, options, context);
    }
    if (condition.lines) return ask_lines(asked.lines, *condition.lines, times, context);
    if (times.start_ms == times.end_ms)
        return asked.engine.run_instant(condition.asked(), condition.asked_text(), times.end_ms, options, context);
    return asked.engine.run_range(condition.asked(), condition.asked_text(), times, options, context);
}

}  // namespace belfry::alarm
