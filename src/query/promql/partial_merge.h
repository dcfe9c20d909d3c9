#pragma once

#include "query/promql/pushdown.h"
#include "query/vector/aggregate.h"

namespace belfry::promql {

/// Combines the partitions' rows as they arrive, so that a group of floats takes one row however many partitions have it.
class PartialMerge {
  public:
    /// `op` combines the rows; for `avg`, they have sums and counts. `space` outlives this.
    PartialMerge(query::Workspace& space, query::AggregateOp op, const query::Grid& grid);
    ~PartialMerge();
    PartialMerge(const PartialMerge&) = delete;
    PartialMerge& operator=(const PartialMerge&) = delete;

    [[nodiscard]] Status add(PartialRow&& row);
    /// Rows with histograms and the candidates of `topk` are kept apart. The caller then has to aggregate the table.
    [[nodiscard]] bool has_unmerged_rows() const { return has_unmerged_rows_; }
    /// Sorted by labels. Call it once.
    [[nodiscard]] Result<query::RowsPtr> take_table();

  private:
    struct Merged {
        query::Rows::Head head;
        PartialRow cells;
        std::vector<double> lost;  // the rounding errors of sums
    };
    void merge(Merged& into, const PartialRow& row) const;

    query::Workspace& space_;
    const query::AggregateOp op_;
    const query::Grid grid_;
    query::LabelIndex groups_;
    std::vector<size_t> row_of_group_;
    std::vector<Merged> rows_;
    uint64_t charged_bytes_ = 0;
    bool has_unmerged_rows_ = false;
};

}  // namespace belfry::promql
