#pragma once

#include "query/context.h"
#include "query/metric_source.h"
#include "query/pushdown_source.h"
#include "query/vector/answer.h"
#include "query/vector/grid.h"

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace belfry::promql {

class Exec;
struct Aggregate;

struct PartialQuery {
    std::string text;
    query::Grid grid;
    int64_t lookback_ms = 0;
};

/// A row of a partition's result, with a cell for each step.
struct PartialRow {
    model::Labels labels;
    bool drop_name = false;
    std::vector<double> values;
    std::vector<std::shared_ptr<const model::Histogram>> histograms;  // empty if it has none
    std::vector<uint32_t> counts;                                     // for `avg` only, whose values are sums
};

/// A partition calls `add_infos` once, before its rows.
struct PartialSink {
    std::function<Status(const std::vector<std::string>& infos)> add_infos;
    std::function<Status(PartialRow&& row)> add_row;
};

/// A metric source whose partitions each hold whole series, and can evaluate PromQL on them. Any thread.
class PartitionedSource : public query::PushdownSource {
  public:
    /// False if the caller has to select the samples instead: a series may be split, or a partition has returned false.
    [[nodiscard]] virtual Result<bool> evaluate(query::Context& context,
                                                const PartialQuery& partial,
                                                const PartialSink& sink) const = 0;
};

/// False, without calling the sink, on an evaluation error, a warning, or a mean that does not follow from sums.
[[nodiscard]] Result<bool> evaluate_partition(const query::MetricSource& source,
                                              const PartialQuery& partial,
                                              query::Context& context,
                                              const PartialSink& sink);

/// Lets the partitions of the query's source aggregate, and combines their results. Null if the source is not partitioned, or
/// the aggregation cannot be split.
[[nodiscard]] Result<std::unique_ptr<query::Rows>> eval_pushed_down(Exec& exec,
                                                                    const Aggregate& node,
                                                                    const query::Grid& grid);

}  // namespace belfry::promql
