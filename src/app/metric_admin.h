#pragma once

#include "api/prometheus/metric_admin.h"
#include "http/health.h"
#include "store/metric/metric_store.h"

#include <functional>

namespace belfry::shard {
class ShardedMetrics;
}

namespace belfry::app {

/// The metric store as the Prometheus API asks about it.
class StoreMetricAdmin final : public api::MetricAdmin {
  public:
    /// `catch_up` returns when everything accepted so far is applied, so that a compaction covers it. All outlive this.
    /// `shards` may be null.
    StoreMetricAdmin(store::MetricStore& store,
                     const http::Readiness& readiness,
                     std::function<void()> catch_up,
                     const shard::ShardedMetrics* shards)
        : store_(store), readiness_(readiness), catch_up_(std::move(catch_up)), shards_(shards) {}

    [[nodiscard]] api::TsdbStatus tsdb_status(std::string_view tenant, size_t limit) const override;
    [[nodiscard]] Result<api::TsdbStatus> tsdb_status_for(query::Context& context, size_t limit) const override;
    [[nodiscard]] std::vector<model::MetricMetadata> metadata(std::string_view tenant,
                                                              std::string_view name,
                                                              size_t limit) const override;
    [[nodiscard]] Result<std::vector<model::MetricMetadata>> metadata_for(query::Context& context,
                                                                          std::string_view name) const override;
    [[nodiscard]] Result<api::MetricList> metrics(query::Context& context,
                                                  std::string_view prefix,
                                                  size_t limit) const override;
    [[nodiscard]] Status compact() override;
    [[nodiscard]] bool ready() const override { return readiness_.reasons().empty(); }

  private:
    store::MetricStore& store_;
    const http::Readiness& readiness_;
    const std::function<void()> catch_up_;
    const shard::ShardedMetrics* const shards_;
};

}  // namespace belfry::app
