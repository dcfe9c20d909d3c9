#include "query/logql/cached_series.h"

#include "query/vector/cached_range.h"

namespace belfry::logql {
namespace {

/// False if the expression reads no logs.
bool add_reach(const Series* series, query::Reach& reach) {
    if (series == nullptr) return false;
    if (series->range) reach.add_window(series->range->range_ms + 1, series->range->offset_ms);
    const bool left_reads = add_reach(series->left.get(), reach);
    return add_reach(series->right.get(), reach) || left_reads || series->range;
}

}  // namespace

Result<SeriesAnswer> run_cached(const query::LogSource& source,
                                const Series& series,
                                std::string_view text,
                                const SeriesRequest& request,
                                query::Workspace& space) {
    const bool may_read_clock = text.find("now", text.find("{{")) != std::string_view::npos;  // in a template
    query::Reach reach;
    if (may_read_clock || !add_reach(&series, reach)) return run(source, series, request, space);
    const auto evaluate = [&](const query::Grid& steps) -> Result<query::RangeResult> {
        query::Workspace part(space.context(), space.workers());
        SeriesAnswer answer = TRY(run(source, series, {steps, request.instant}, part));
        return query::RangeResult{.series = std::move(answer.series)};
    };
    query::RangeResult result = TRY(query::evaluate_cached(
        space.context(), {source, fmt::format("LogQL {}", text), request.grid, reach, evaluate}));
    return SeriesAnswer{.series = std::move(result.series)};
}

}  // namespace belfry::logql
