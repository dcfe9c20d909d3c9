#pragma once

#include "query/log_source.h"
#include "query/logql/ast.h"
#include "query/vector/answer.h"
#include "query/vector/workspace.h"

#include <optional>
#include <string_view>
#include <vector>

namespace belfry::logql {

struct SeriesRequest {
    query::Grid grid;
    bool instant = false;  // one time alone: its answer has an order
};

/// Series, or a number when the query is one.
struct SeriesAnswer {
    std::optional<double> number;
    std::vector<query::ResultSeries> series;
};

[[nodiscard]] Result<SeriesAnswer> run(const query::LogSource& source,
                                       const Series& query,
                                       const SeriesRequest& request,
                                       query::Workspace& space);

}  // namespace belfry::logql
