#pragma once

#include "query/trace_source.h"
#include "query/traceql/exemplars.h"
#include "query/traceql/series_ast.h"
#include "query/vector/answer.h"
#include "query/vector/workspace.h"

#include <cstdint>
#include <string_view>
#include <vector>

namespace belfry::traceql {

struct SeriesRequest {
    /// A sample for each of these: of the spans that begin in its window. rate() is by the second of a window.
    query::Windows windows;
    size_t exemplars_max = 0;
    /// Counts the spans that end in a window instead. Not supported by compare() and exemplars.
    bool by_end = false;
};

struct SeriesAnswer {
    /// Labels hold values as `series_label.h` says. Series of all spans have the name of their function.
    std::vector<query::ResultSeries> series;
    std::vector<std::vector<Exemplar>> exemplars;  // of each
    uint64_t traces = 0;                           // looked at
};

/// Reads the spans once, whatever the query calculates with them.
[[nodiscard]] Result<SeriesAnswer> run(const query::TraceSource& source,
                                       const SeriesQuery& query,
                                       const SeriesRequest& request,
                                       query::Workspace& space);

}  // namespace belfry::traceql
