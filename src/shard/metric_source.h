#pragma once

#include "api/prometheus/metric_admin.h"
#include "model/cardinality.h"
#include "query/exemplar_source.h"
#include "query/metric_source.h"
#include "query/promql/pushdown.h"
#include "shard/reads.h"
#include "shard/series_part.h"

namespace belfry::shard {

struct MergedSeries {
    model::Labels labels;  // with belfry_shard="all"
    model::SampleColumns samples;
    int64_t sharded_from_ms = INT64_MAX;  // earlier samples predate sharding
};

struct MergedSpanMetric {
    int64_t complete_ms = 0;  // all shards have written their samples up to this time, where the series end
    std::vector<MergedSeries> series;
    std::vector<SeriesPart> others;  // selected, but not partial
};

/// Whether they include belfry_shard="all", which selects span metrics as an unsharded server would have them.
[[nodiscard]] bool selects_all_shards(const model::Matchers& matchers);
[[nodiscard]] model::Matchers with_all_shards(model::Matchers matchers);
[[nodiscard]] model::Matchers without_all_shards(model::Matchers matchers);

/// The metrics of all shards. They evaluate simple aggregations; for other queries, they send the selected samples. Any thread.
class ShardedMetrics final : public query::MetricSource,
                             public query::ExemplarSource,
                             public promql::PartitionedSource {
  public:
    /// Both outlive this.
    ShardedMetrics(const ShardReader& reader, const store::MetricStore& local_store)
        : reader_(reader), local_store_(local_store) {}
    [[nodiscard]] bool is_pushdown_enabled() const override { return reader_.pushdown; }
    [[nodiscard]] Result<model::DataChanges> changes_since(query::Context& context,
                                                           const model::Revision& known) const override {
        return reader_.changes_since(context, ReadKind::metric_changes, known);
    }

    [[nodiscard]] Result<std::unique_ptr<query::SeriesSet>> select(query::Context& context,
                                                                   const model::Matchers& matchers,
                                                                   model::TimeRange range) const override;
    [[nodiscard]] Result<std::unique_ptr<query::SeriesSet>> select_for(query::Context& context,
                                                                       const model::Matchers& matchers,
                                                                       model::TimeRange range,
                                                                       const model::SelectHints& hints) const override;
    [[nodiscard]] Result<std::unique_ptr<query::SeriesSet>> select_merged(
        query::Context& context,
        const model::Matchers& matchers,
        model::TimeRange range,
        std::span<const std::string> group_by) const override;
    [[nodiscard]] Result<std::vector<std::string>> label_names(query::Context& context,
                                                               const query::LabelQuery& labels) const override;
    [[nodiscard]] Result<std::vector<std::string>> label_values(query::Context& context,
                                                                std::string_view name,
                                                                const query::LabelQuery& labels) const override;
    [[nodiscard]] Result<std::vector<model::Labels>> series(query::Context& context,
                                                            const query::LabelQuery& labels) const override;
    [[nodiscard]] Result<std::vector<std::string>> tenants(query::Context& context,
                                                           model::TimeRange range) const override;
    [[nodiscard]] Result<std::vector<query::SeriesExemplars>> query(query::Context& context,
                                                                    const model::Matchers& matchers,
                                                                    model::TimeRange range) const override;
    [[nodiscard]] Result<bool> evaluate(query::Context& context,
                                        const promql::PartialQuery& partial,
                                        const promql::PartialSink& sink) const override;
    /// `matchers` select all shards. Counters continue those that the threshold engine has got.
    [[nodiscard]] Result<MergedSpanMetric> merge(query::Context& context,
                                                 const model::Matchers& matchers,
                                                 model::TimeRange range) const;
    /// As `api::MetricAdmin::metrics`.
    [[nodiscard]] Result<api::MetricList> list(query::Context& context, std::string_view prefix, size_t limit) const;
    /// Of one metric, or of all when `name` is empty; sorted by name.
    [[nodiscard]] Result<std::vector<model::MetricMetadata>> metadata(query::Context& context,
                                                                      std::string_view name) const;
    /// Both count only the shards' series.
    [[nodiscard]] Result<api::TsdbStatus> tsdb_status(query::Context& context, size_t limit) const;
    [[nodiscard]] Result<model::CardinalityReport> cardinality(query::Context& context, size_t limit) const;
    /// Returns when every shard has compacted its metrics.
    [[nodiscard]] Status compact() const;

  private:
    const ShardReader& reader_;
    const store::MetricStore& local_store_;
};

}  // namespace belfry::shard
