#pragma once

#include "app/component.h"
#include "app/components/alarms.h"
#include "app/components/capture.h"
#include "app/components/catalog.h"
#include "app/components/queries.h"
#include "datapath/logs.h"
#include "datapath/metrics.h"
#include "datapath/traces.h"

namespace belfry::app {

/// The APIs that run PxL scripts on this node's captured tables and on the stored telemetry.
class PxlComponent final : public Component {
  public:
    struct Uses {
        CaptureComponent& capture;
        datapath::Metrics& metrics;
        datapath::Logs& logs;
        datapath::Traces& traces;
        QueryComponent& queries;
        CatalogComponent& catalog;
        AlarmComponent& alarms;
    };
    PxlComponent(Shared& shared, Uses uses) : shared_(shared), uses_(uses) {}

    void add_routes(http::Router& router) override;

  private:
    Shared& shared_;
    const Uses uses_;
};

}  // namespace belfry::app
