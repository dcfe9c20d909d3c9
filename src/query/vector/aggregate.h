#pragma once

#include "query/vector/operators.h"
#include "query/vector/rows.h"

namespace belfry::query {

/// Which labels make a group: these, or all but these.
struct GroupBy {
    std::vector<std::string> labels;
    bool without = false;
};

struct Aggregation {
    AggregateOp op = AggregateOp::sum;
    GroupBy by;
    TextSpan at;        // of what is aggregated, for annotations
    TextSpan param_at;  // of the parameter
};

struct CountedTable {
    std::unique_ptr<Table> table;
    std::vector<uint32_t> counts;  // of the floats behind each cell, row by row
};
/// `avg` before its division, with its empty rows. A sum of finite values that overflows is the largest double.
[[nodiscard]] Result<CountedTable> sums_for_mean(Workspace& space, const Aggregation& what, RowsPtr rows);

/// sum, avg, min, max, count, group, stddev, stdvar: one accumulator a group and step, rows read once and forgotten.
[[nodiscard]] Result<RowsPtr> aggregate(Workspace& space, const Aggregation& what, RowsPtr rows);
/// Those with a parameter, a value a step: quantile; topk, bottomk, limitk, limit_ratio, whose rows stay themselves.
[[nodiscard]] Result<RowsPtr> aggregate(Workspace& space,
                                        const Aggregation& what,
                                        RowsPtr rows,
                                        const std::vector<double>& param);
/// count_values: how many rows of the group have this value, which becomes the label `label`.
[[nodiscard]] Result<RowsPtr> count_values(Workspace& space,
                                           const Aggregation& what,
                                           RowsPtr rows,
                                           const std::string& label);

/// Rows of an aggregation's input by group.
struct Grouping {
    std::vector<uint32_t> group_of;  // each row
    std::vector<Rows::Head> heads;   // each group; the name goes only when it goes in every member
};
[[nodiscard]] Result<Grouping> group_rows(Workspace& space, const GroupBy& by, std::span<const Rows::Head> heads);

/// Tells that an aggregation left out histograms.
void note_histogram_ignored(Annotations& annotations, const Aggregation& what);

}  // namespace belfry::query
