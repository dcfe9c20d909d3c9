#pragma once

#include "app/component.h"
#include "app/components/queries.h"
#include "trend/runner.h"

#include <memory>

namespace belfry::app {

/// Metrics of services, made from their spans, and the API that reads them.
class TrendComponent final : public Component {
  public:
    TrendComponent(Shared& shared, LogComponent& log, MetricComponent& metrics, QueryComponent& queries)
        : shared_(shared), log_(log), metrics_(metrics), queries_(queries) {}

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override;
    void start() override { runner_->start(); }
    [[nodiscard]] Status copy_to(const SnapshotRequest& request) override;
    void stop() override { runner_->stop(); }

  private:
    Shared& shared_;
    LogComponent& log_;
    MetricComponent& metrics_;
    QueryComponent& queries_;
    std::unique_ptr<trend::TrendRunner> runner_;
};

}  // namespace belfry::app
