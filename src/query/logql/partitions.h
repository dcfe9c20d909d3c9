#pragma once

#include "query/logql/range.h"
#include "query/logql/search.h"
#include "query/pushdown_source.h"

#include <optional>
#include <string>

namespace belfry::logql {

/// A range aggregation as it is sent to the partitions.
struct PartialRange {
    std::string text;
    query::Grid grid;
    std::optional<OuterAggregation> outer;
};

/// Receives a partition's share of a range aggregation: rows if they can be merged, or else the unwrapped values.
struct PartialSink {
    std::function<Status(std::string_view labels, const std::vector<double>& cells)> add_row;
    std::function<Status(model::LogColumns& columns)> add_values;
};

/// A log source whose partitions evaluate LogQL on their own lines. A stream may be in several partitions. Any thread.
class PartitionedSource : public query::PushdownSource {
  public:
    /// Runs `evaluate_partition` in every partition. `sink` is called by one thread.
    [[nodiscard]] virtual Status evaluate(query::Context& context,
                                          const PartialRange& partial,
                                          const PartialSink& sink) const = 0;
    /// Runs `filter_partition` in every partition, and merges the lines in the requested order.
    [[nodiscard]] virtual Status filter(query::Context& context,
                                        const std::string& text,
                                        const LineRequest& request,
                                        const query::LogSource::Visit& visit) const = 0;
};

[[nodiscard]] Status evaluate_partition(const query::LogSource& source,
                                        const PartialRange& partial,
                                        query::Workspace& space,
                                        const PartialSink& sink);
/// Visits the stored lines that pass the stages of the query `text`, ignoring the request's limit. It also visits a few others,
/// which tell a merge how far this partition has come.
[[nodiscard]] Status filter_partition(const query::LogSource& source,
                                      const std::string& text,
                                      const LineRequest& request,
                                      query::Context& context,
                                      const query::LogSource::Visit& visit);

}  // namespace belfry::logql
