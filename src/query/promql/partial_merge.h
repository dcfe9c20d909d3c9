#pragma once

#include "query/promql/pushdown.h"
#include "query/vector/aggregate.h"

namespace belfry::promql {

/// Combines the partitions' rows as they arrive, so that a group takes one row however many partitions have it.
class PartialMerge {
  public:
    /// `op` combines the rows; for `avg`, they have sums and counts. `space` outlives this.
    PartialMerge(query::Workspace& space, query::AggregateOp op, const query::Grid& grid);
    ~PartialMerge();
    PartialMerge(const PartialMerge&) = delete;
    PartialMerge& operator=(const PartialMerge&) = delete;

    [[nodiscard]] Status add(PartialRow&& row);
    /// The table has candidates of `topk`, or rows whose sum needs an annotation.
    [[nodiscard]] bool needs_aggregation() const { return needs_aggregation_; }
    /// Sorted by labels. Call it once.
    [[nodiscard]] Result<query::RowsPtr> take_table();

  private:
    struct Merged {
        query::Rows::Head head;
        PartialRow cells;
        std::vector<double> lost;  // the rounding errors of sums
    };
    /// False, without a change, if the sum needs an annotation.
    [[nodiscard]] Result<bool> merge_histograms(PartialRow& into, const PartialRow& row);
    void merge(Merged& into, const PartialRow& row) const;

    query::Workspace& space_;
    const query::AggregateOp op_;
    const query::Grid grid_;
    query::LabelIndex groups_;
    std::vector<size_t> row_of_group_;
    std::vector<Merged> rows_;
    uint64_t charged_bytes_ = 0;
    uint64_t histogram_bytes_ = 0;  // also charged; they pass to the table
    bool needs_aggregation_ = false;
};

}  // namespace belfry::promql
