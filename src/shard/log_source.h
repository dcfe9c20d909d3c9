#pragma once

#include "query/log_source.h"
#include "shard/reads.h"

namespace belfry::shard {

/// The logs of all shards. Shards apply stream selectors and line filters; the querying node runs the rest. Any thread.
class ShardedLogs final : public query::LogSource {
  public:
    /// `reader` outlives this.
    explicit ShardedLogs(const ShardReader& reader) : reader_(reader) {}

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

  private:
    const ShardReader& reader_;
};

}  // namespace belfry::shard
