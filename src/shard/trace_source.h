#pragma once

#include "query/blob_source.h"
#include "query/trace_source.h"
#include "query/traceql/partitions.h"
#include "shard/reads.h"

namespace belfry::shard {

/// The traces and blobs of all shards. They evaluate TraceQL themselves. Any thread.
class ShardedTraces final : public query::TraceSource, public traceql::PartitionedSource {
  public:
    /// `reader` outlives this.
    explicit ShardedTraces(const ShardReader& reader) : reader_(reader) {}
    [[nodiscard]] bool is_pushdown_enabled() const override { return reader_.pushdown; }
    [[nodiscard]] Result<model::DataChanges> changes_since(query::Context& context,
                                                           const model::Revision& known) const override {
        return reader_.changes_since(context, ReadKind::trace_changes, known);
    }

    [[nodiscard]] Status find(query::Context& context, const model::TraceId& id, const Visit& visit) const override;
    [[nodiscard]] Status scan(query::Context& context,
                              const model::TraceScan& spans,
                              const VisitNext& visit) const override;
    [[nodiscard]] Result<std::vector<Seen>> services(query::Context& context,
                                                     int64_t from_ns,
                                                     int64_t to_ns) const override;
    [[nodiscard]] Result<std::vector<Seen>> operations(query::Context& context,
                                                       std::string_view service,
                                                       int64_t from_ns,
                                                       int64_t to_ns) const override;
    [[nodiscard]] Result<std::vector<Seen>> keys(query::Context& context,
                                                 model::AttributeScope scope,
                                                 int64_t from_ns,
                                                 int64_t to_ns) const override;
    [[nodiscard]] Result<std::vector<Seen>> values(query::Context& context,
                                                   model::AttributeScope scope,
                                                   std::string_view key,
                                                   int64_t from_ns,
                                                   int64_t to_ns) const override;

    [[nodiscard]] Status evaluate(query::Context& context,
                                  const std::string& text,
                                  const traceql::SeriesRequest& request,
                                  const std::function<Status(const traceql::PartialSeries&)>& merge) const override;
    /// Without `text`, a plain scan.
    [[nodiscard]] Status filter(query::Context& context,
                                const std::string& text,
                                const model::TraceScan& spans,
                                const VisitNext& visit) const override;

    /// Valid as long as this.
    [[nodiscard]] query::BlobSource blobs() const;

  private:
    [[nodiscard]] Result<std::vector<Seen>> names(query::Context& context,
                                                  ReadKind kind,
                                                  const std::string& arguments) const;

    const ShardReader& reader_;
};

}  // namespace belfry::shard
