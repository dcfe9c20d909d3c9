#pragma once

#include "app/components/catalog.h"
#include "resource/routes.h"

namespace belfry::app {

/// The generic routes of all resource kinds. It is leader-only, and is listed after every component that registers a kind.
class ResourceApiComponent final : public Component {
  public:
    explicit ResourceApiComponent(CatalogComponent& catalog) : catalog_(catalog) {}

    void add_routes(http::Router& router) override { resource::add_resource_routes(router, catalog_.resources()); }

  private:
    CatalogComponent& catalog_;
};

}  // namespace belfry::app
