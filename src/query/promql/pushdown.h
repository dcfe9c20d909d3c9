#pragma once

#include "query/context.h"
#include "query/pushdown_source.h"
#include "query/vector/answer.h"
#include "query/vector/grid.h"

#include <memory>
#include <optional>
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

struct PartialResults {
    std::vector<std::vector<query::ResultSeries>> by_partition;
    std::vector<std::string> infos;  // as in `QueryResult`
};

/// A metric source whose partitions each hold whole series, and can evaluate PromQL on them. Any thread.
class PartitionedSource : public query::PushdownSource {
  public:
    /// Nothing if the caller has to select the samples instead: a series may be split, or a partition has a warning.
    [[nodiscard]] virtual Result<std::optional<PartialResults>> evaluate(query::Context& context,
                                                                         const PartialQuery& partial) const = 0;
};

/// Lets the partitions of the query's source aggregate, and combines their results. Null if the source is not partitioned, or
/// the aggregation cannot be split.
[[nodiscard]] Result<std::unique_ptr<query::Rows>> eval_pushed_down(Exec& exec,
                                                                    const Aggregate& node,
                                                                    const query::Grid& grid);

}  // namespace belfry::promql
