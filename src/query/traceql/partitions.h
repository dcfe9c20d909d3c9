#pragma once

#include "query/pushdown_source.h"
#include "query/traceql/series.h"
#include "query/traceql/span_rows.h"

#include <string>

namespace belfry::traceql {

/// A partition's share of a metrics query.
struct PartialSeries {
    std::vector<std::vector<PartialRow>> rows;  // for each function of spans in the query
    std::vector<Exemplars::Picked> exemplars;
    uint64_t traces = 0;
};

/// A trace source whose partitions each hold whole traces, and evaluate TraceQL on them. Any thread.
class PartitionedSource : public query::PushdownSource {
  public:
    /// Runs `evaluate_partition` in every partition. `merge` is called by one thread.
    [[nodiscard]] virtual Status evaluate(query::Context& context,
                                          const std::string& text,
                                          const SeriesRequest& request,
                                          const std::function<Status(const PartialSeries&)>& merge) const = 0;
    /// Runs `filter_partition` in every partition, and merges the traces, newest first.
    [[nodiscard]] virtual Status filter(query::Context& context,
                                        const std::string& text,
                                        const query::TraceScan& scan,
                                        const query::TraceSource::VisitNext& visit) const = 0;
};

[[nodiscard]] Result<PartialSeries> evaluate_partition(const query::TraceSource& source,
                                                       const std::string& text,
                                                       const SeriesRequest& request,
                                                       query::Workspace& space);
/// Visits the traces of a scan that match the query `text`. It also visits a few others, which tell a merge how far this
/// partition has come.
[[nodiscard]] Status filter_partition(const query::TraceSource& source,
                                      const std::string& text,
                                      const query::TraceScan& scan,
                                      query::Context& context,
                                      const query::TraceSource::VisitNext& visit);

}  // namespace belfry::traceql
