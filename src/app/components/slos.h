#pragma once

#include "api/belfry/slo/kind.h"
#include "api/belfry/slo/routes.h"
#include "app/component.h"
#include "app/components/catalog.h"
#include "app/components/queries.h"
#include "resource/service.h"

namespace belfry::app {

/// The resource kind and routes of SLOs. The query alarm engine evaluates their alarms.
class SloComponent final : public Component {
  public:
    SloComponent(Shared& shared, QueryComponent& queries, CatalogComponent& catalog)
        : shared_(shared), queries_(queries), catalog_(catalog) {}

    [[nodiscard]] Status open() override {
        catalog_.resources().add(api::slo_kind({queries_.engine(), shared_.clock, shared_.config.query}));
        return {};
    }
    void add_routes(http::Router& router) override {
        api::add_slo_routes(router, {{queries_.engine(), shared_.clock, shared_.config.query}, catalog_.catalog()});
    }

  private:
    Shared& shared_;
    QueryComponent& queries_;
    CatalogComponent& catalog_;
};

}  // namespace belfry::app
