#include "query/traceql/cached_series.h"

#include "query/traceql/needs.h"
#include "query/vector/cached_range.h"

namespace belfry::traceql {
namespace {

/// Such a series exists if it has a span anywhere in the range, and is 0 at the other steps.
bool counts_groups(const SpanSeries& series) {
    const bool counts = series.function == SpanFunction::rate || series.function == SpanFunction::count_over_time;
    return series.function == SpanFunction::histogram_over_time || (counts && !series.by.empty());
}

/// Whether a step depends only on the spans that start in its window. The zeros of the root can be restored afterward.
bool has_independent_steps(const Series* series, bool is_root) {
    if (series == nullptr) return true;
    if (!series->spans)
        return has_independent_steps(series->left.get(), false) && has_independent_steps(series->right.get(), false);
    Needs needs;
    add_needs(*series->spans, needs);
    return !needs.whole_traces && series->spans->function != SpanFunction::compare &&
           (is_root || !counts_groups(*series->spans));
}

Status restore_zeros(std::vector<query::ResultSeries>& all, const query::Grid& grid, query::Budget& budget) {
    std::erase_if(all, [](const query::ResultSeries& series) {
        return std::ranges::all_of(series.samples.values, [](double value) { return value == 0; });
    });
    for (query::ResultSeries& series : all) {
        const uint64_t charged_bytes = query::answer_bytes(series);
        const model::SampleColumns sparse = std::exchange(series.samples, {});
        for (size_t step = 0, next = 0; step < grid.count; ++step) {
            const bool is_present = next < sparse.size() && sparse.times_ms[next] == grid.at(step);
            series.samples.times_ms.push_back(grid.at(step));
            series.samples.values.push_back(is_present ? sparse.values[next++] : 0);
        }
        TRY(budget.charge_memory(query::answer_bytes(series) - charged_bytes));
    }
    return {};
}

query::RangeResult cacheable_form(SeriesAnswer answer) {
    query::RangeResult out;
    for (size_t i = 0; i < answer.series.size(); ++i) {
        const model::Labels& labels = answer.series[i].labels;
        for (const Exemplar& one : answer.exemplars[i])
            out.attachments.push_back(
                {one.time_ms, Exemplars::Picked{labels, one},
                 sizeof(Exemplars::Picked) + labels.bytes().size() + one.service.size() + one.name.size()});
    }
    out.series = std::move(answer.series);
    return out;
}

/// Every refresh adds exemplars, so they are thinned evenly to `count_max`.
std::vector<std::vector<Exemplar>> exemplars_by_series(query::RangeResult& result, size_t count_max) {
    std::ranges::stable_sort(result.attachments, {}, &query::RangeResult::Attachment::time_ms);
    std::vector<std::vector<Exemplar>> out(result.series.size());
    const size_t count = std::min(count_max, result.attachments.size());
    for (size_t i = 0; i < count; ++i) {
        const auto& one =
            std::any_cast<Exemplars::Picked&>(result.attachments[i * result.attachments.size() / count].value);
        const auto series = std::ranges::find(result.series, one.labels, &query::ResultSeries::labels);
        if (series != result.series.end())
            out[static_cast<size_t>(series - result.series.begin())].push_back(one.exemplar);
    }
    return out;
}

}  // namespace

Result<SeriesAnswer> run_cached(const query::TraceSource& source,
                                const SeriesQuery& parsed,
                                std::string_view text,
                                const SeriesRequest& request,
                                query::Workspace& space) {
    if (request.by_end || !has_independent_steps(parsed.root.get(), true)) return run(source, parsed, request, space);
    const query::Grid& grid = request.windows.grid;
    SeriesAnswer out;
    const auto evaluate = [&](const query::Grid& steps) -> Result<query::RangeResult> {
        SeriesRequest part = request;
        part.windows.grid = steps;
        part.exemplars_max = (request.exemplars_max * steps.count + grid.count - 1) / grid.count;
        query::Workspace part_space(space.context(), space.workers());
        SeriesAnswer answer = TRY(run(source, parsed, part, part_space));
        out.traces += answer.traces;
        return cacheable_form(std::move(answer));
    };
    const std::string key = fmt::format("TraceQL {} {} {}", request.windows.range_ms, request.exemplars_max, text);
    query::RangeResult result = TRY(query::evaluate_cached(
        space.context(), {source, key, grid, {.before_ms = request.windows.range_ms + 1}, evaluate}));
    if (parsed.root->spans && counts_groups(*parsed.root->spans))
        TRY(restore_zeros(result.series, grid, space.budget()));
    out.exemplars = exemplars_by_series(result, request.exemplars_max);
    out.series = std::move(result.series);
    return out;
}

}  // namespace belfry::traceql
