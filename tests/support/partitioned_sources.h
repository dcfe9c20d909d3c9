#pragma once

#include "query/logql/partitions.h"
#include "query/promql/pushdown.h"
#include "query/traceql/partitions.h"
#include "support/memory_logs.h"
#include "support/memory_source.h"
#include "support/memory_traces.h"

// Sources that make the query engines push their work down, as shards do.

namespace belfry::test {

/// A copy of a source, with each series in one of the partitions.
class PartitionedMetrics final : public MemorySource, public promql::PartitionedSource {
  public:
    PartitionedMetrics(const MemorySource& all, size_t count) : MemorySource(all), count_(count) {}
    [[nodiscard]] Result<bool> evaluate(query::Context& context,
                                        const promql::PartialQuery& partial,
                                        const promql::PartialSink& sink) const override;

  private:
    const size_t count_;
};

/// Has no lines of its own, so a query that is not pushed down finds nothing.
class PartitionedLogs final : public MemoryLogs, public logql::PartitionedSource {
  public:
    /// Deals out the lines in turn, which splits every stream.
    PartitionedLogs(const std::vector<NewLine>& lines, size_t count);
    /// `only` outlives this.
    explicit PartitionedLogs(const query::LogSource& only) : partitions_{&only} {}

    [[nodiscard]] Status evaluate(query::Context& context,
                                  const logql::PartialRange& partial,
                                  const logql::PartialSink& sink) const override;
    [[nodiscard]] Status filter(query::Context& context,
                                const std::string& text,
                                const logql::LineRequest& request,
                                const Visit& visit) const override;

  private:
    std::vector<MemoryLogs> own_;
    std::vector<const query::LogSource*> partitions_;
};

/// A copy of a source, with each trace in one of the partitions.
class PartitionedTraces final : public MemoryTraces, public traceql::PartitionedSource {
  public:
    PartitionedTraces(const MemoryTraces& all, size_t count);

    [[nodiscard]] Status evaluate(query::Context& context,
                                  const std::string& text,
                                  const traceql::SeriesRequest& request,
                                  const std::function<Status(const traceql::PartialSeries&)>& merge) const override;
    /// As one partition.
    [[nodiscard]] Status filter(query::Context& context,
                                const std::string& text,
                                const query::TraceScan& spans,
                                const VisitNext& visit) const override {
        return traceql::filter_partition(*this, text, spans, context, visit);
    }

  private:
    std::vector<MemoryTraces> partitions_;
};

}  // namespace belfry::test
