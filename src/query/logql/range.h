#pragma once

#include "query/log_source.h"
#include "query/logql/ast.h"
#include "query/vector/rows.h"

#include <string_view>

namespace belfry::logql {

/// An aggregation that is the only reader of a range aggregation's series, and keeps only the labels of its groups.
struct OuterAggregation {
    VectorFunction function = VectorFunction::sum;
    query::GroupBy by;
};

/// The series of a range aggregation: the lines of each window, read once. With `outer`, series may have only the labels of
/// their group, and may be merged where that does not change its result.
[[nodiscard]] Result<query::RowsPtr> range_rows(const query::LogSource& source,
                                                const RangeAggregation& range,
                                                const query::Grid& grid,
                                                const OuterAggregation* outer,
                                                query::Workspace& space);

}  // namespace belfry::logql
