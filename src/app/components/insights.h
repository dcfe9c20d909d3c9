#pragma once

#include "app/component.h"
#include "app/components/entities.h"
#include "app/components/queries.h"
#include "datapath/traces.h"

#include <memory>

namespace belfry::insight {
class Analyzer;
}

namespace belfry::app {

/// Root-cause analysis and its API, on every node.
class InsightComponent final : public Component {
  public:
    InsightComponent(Shared& shared, QueryComponent& queries, datapath::Traces& traces, EntityComponent& entities);
    ~InsightComponent() override;

    [[nodiscard]] const insight::Analyzer& analyzer() const { return *analyzer_; }

    void add_routes(http::Router& router) override;

  private:
    Shared& shared_;
    const std::unique_ptr<insight::Analyzer> analyzer_;
};

}  // namespace belfry::app
