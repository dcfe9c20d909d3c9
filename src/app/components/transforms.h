#pragma once

#include "alarm/transform/engine.h"
#include "app/component.h"
#include "app/components/catalog.h"
#include "app/components/config_files.h"
#include "app/components/queries.h"
#include "app/components/shards.h"
#include "app/periodic.h"
#include "app/transform_specs.h"
#include "datapath/metrics.h"

#include <memory>
#include <optional>

namespace belfry::app {

/// Monasca's transform specs: aggregations of hours.
class TransformComponent final : public Component {
  public:
    struct Uses {
        datapath::Metrics& metrics;
        CatalogComponent& catalog;
        QueryComponent& queries;
        ConfigFileComponent& files;
        ShardComponent& shards;
    };
    TransformComponent(Shared& shared, const Uses& uses)
        : shared_(shared),
          metrics_(uses.metrics),
          catalog_(uses.catalog),
          queries_(uses.queries),
          files_(uses.files),
          shards_(uses.shards.node()) {}

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override;
    void add_status(api::StatusFacts& out) const override;
    void start() override;
    void stop() override;

  private:
    [[nodiscard]] http::Response save(const http::Request& request);
    [[nodiscard]] int64_t replicated_position() const;
    [[nodiscard]] Status replicate_position(int64_t position_ms);

    Shared& shared_;
    datapath::Metrics& metrics_;
    CatalogComponent& catalog_;
    QueryComponent& queries_;
    ConfigFileComponent& files_;
    shard::ShardNode* const shards_;  // null without shards
    std::unique_ptr<TransformSpecBook> specs_;
    std::unique_ptr<alarm::TransformEngine> engine_;
    std::atomic<bool> is_retrying_{false};
    std::optional<Periodic> watch_;
};

}  // namespace belfry::app
