#pragma once

#include "query/log_source.h"
#include "query/logql/partitions.h"
#include "shard/reads.h"

namespace belfry::shard {

/// The logs of all shards. They run LogQL's stages and range aggregations themselves. Any thread.
class ShardedLogs final : public query::LogSource, public logql::PartitionedSource {
  public:
    /// `reader` outlives this.
    explicit ShardedLogs(const ShardReader& reader) : reader_(reader) {}
    [[nodiscard]] bool is_pushdown_enabled() const override { return reader_.pushdown; }
    [[nodiscard]] Result<model::DataChanges> changes_since(query::Context& context,
                                                           const model::Revision& known) const override {
        return reader_.changes_since(context, ReadKind::log_changes, known);
    }

    [[nodiscard]] Status scan(query::Context& context,
                              const model::LogScan& lines,
                              model::LogOrder order,
                              const Visit& visit) const override;
    [[nodiscard]] Status measure(query::Context& context,
                                 const model::LogScan& lines,
                                 const VisitExtent& visit) const override;
    [[nodiscard]] Result<std::vector<model::Labels>> streams(query::Context& context,
                                                             const model::LogScan& lines) const override;
    [[nodiscard]] Result<std::vector<query::LogVolume>> volumes(query::Context& context,
                                                                const model::LogScan& lines) const override;

    [[nodiscard]] Status evaluate(query::Context& context,
                                  const logql::PartialRange& partial,
                                  const logql::PartialSink& sink) const override;
    [[nodiscard]] Status filter(query::Context& context,
                                const std::string& text,
                                const logql::LineRequest& request,
                                const Visit& visit) const override;

  private:
    [[nodiscard]] Status merge_lines(query::Context& context,
                                     const model::LogScan& lines,
                                     std::string_view text,
                                     model::LogOrder order,
                                     const Visit& visit) const;

    const ShardReader& reader_;
};

}  // namespace belfry::shard
