#pragma once

#include "api/prometheus/bulk_api.h"
#include "api/prometheus/prometheus_api.h"
#include "app/component.h"
#include "app/components/catalog.h"
#include "app/current_source.h"
#include "app/metric_admin.h"
#include "datapath/logs.h"
#include "datapath/metrics.h"
#include "query/metric_store_exemplars.h"
#include "query/metric_store_source.h"
#include "query/promql/engine.h"
#include "query/workers.h"

#include <memory>

namespace belfry::app {

class ComponentList;

/// Queries of samples and lines, with the APIs of Prometheus and Loki.
class QueryComponent final : public Component {
  public:
    QueryComponent(Shared& shared,
                   datapath::Metrics& metrics,
                   datapath::Logs& logs,
                   CatalogComponent& catalog,
                   const ComponentList* all = nullptr)
        : shared_(shared), metrics_(metrics), logs_(logs), catalog_(catalog), all_(all) {}

    [[nodiscard]] query::Workers& workers() { return *workers_; }
    /// Its answers include all that was acknowledged before the query.
    [[nodiscard]] const query::MetricSource& source() const { return *source_; }
    [[nodiscard]] const query::ExemplarSource& exemplars() const { return *exemplars_; }
    [[nodiscard]] const promql::Engine& engine() const { return *engine_; }
    [[nodiscard]] const query::LogSource& lines() const { return logs_.source(); }
    /// Limits of queries that Belfry runs itself. Their memory is counted separately, so that large queries of users do
    /// not keep alarms from being evaluated.
    [[nodiscard]] query::BudgetLimits own_limits() const;
    /// An instant PromQL query of Belfry's own, at the current time. Any thread.
    [[nodiscard]] Result<promql::QueryResult> run_own(const std::string& tenant, std::string_view expression) const;

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override;
    void add_status(api::StatusFacts& out) const override;

  private:
    Shared& shared_;
    datapath::Metrics& metrics_;
    datapath::Logs& logs_;
    CatalogComponent& catalog_;
    const ComponentList* const all_;
    std::unique_ptr<query::Workers> workers_;
    std::unique_ptr<query::MetricStoreSource> stored_;
    std::unique_ptr<CurrentSource> current_;
    std::unique_ptr<query::MetricStoreExemplars> stored_exemplars_;
    const query::MetricSource* source_ = nullptr;  // these two are the above, or the shards
    const query::ExemplarSource* exemplars_ = nullptr;
    std::unique_ptr<promql::Engine> engine_;
    std::unique_ptr<StoreMetricAdmin> admin_;
    std::unique_ptr<api::PrometheusApi> prometheus_;
    std::unique_ptr<api::BulkApi> bulk_;
};

}  // namespace belfry::app
