#pragma once

#include "app/component.h"
#include "app/components/catalog.h"
#include "app/components/queries.h"
#include "datapath/traces.h"

#include <memory>

namespace belfry::entity {
class Index;
}

namespace belfry::app {

/// The entity index and its API. Each node derives its own.
class EntityComponent final : public Component {
  public:
    EntityComponent(Shared& shared, QueryComponent& queries, datapath::Traces& traces, CatalogComponent& catalog);
    ~EntityComponent() override;

    [[nodiscard]] entity::Index& index() { return *index_; }

    void add_routes(http::Router& router) override;
    void add_status(api::StatusFacts& out) const override;
    void every_second() override;
    void every_minute() override;
    void stop() override;

  private:
    Shared& shared_;
    CatalogComponent& catalog_;
    const std::unique_ptr<entity::Index> index_;
    bool had_demo_ = false;
};

}  // namespace belfry::app
