#pragma once

#include "api/pixie/pixie_api.h"
#include "app/component.h"
#include "app/components/alarms.h"
#include "app/components/capture.h"
#include "app/components/catalog.h"
#include "app/components/queries.h"
#include "datapath/logs.h"
#include "datapath/metrics.h"
#include "datapath/traces.h"
#include "fleet/fan_out.h"
#include "fleet/install_text.h"

#include <optional>

namespace belfry::app {

/// The APIs that run PxL scripts on the captured tables of all nodes and agents, and on the stored telemetry.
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
    PxlComponent(Shared& shared, const http::Router& router, Uses uses)
        : shared_(shared), router_(router), uses_(uses), parts_(make_parts()) {}

    [[nodiscard]] const pixie::PxlParts& parts() const { return parts_; }
    /// Queries the other cluster nodes. Empty unless this node's certificate is self-signed.
    [[nodiscard]] Result<fleet::ServerPins> server_pins() const;

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override;
    void start() override { is_started_ = true; }
    void every_second() override { hub_.sweep(); }
    void stop() override { fan_out_.reset(); }

  private:
    [[nodiscard]] pixie::PxlParts make_parts();
    [[nodiscard]] pixie::FleetAccess fleet_access();
    [[nodiscard]] std::string own_pin() const;
    [[nodiscard]] http::Response call_route(const http::Request& request) const;

    Shared& shared_;
    const http::Router& router_;
    const Uses uses_;
    const pixie::PxlParts parts_;
    std::atomic<bool> is_started_{false};  // the captured tables are restored
    fleet::Hub hub_;
    std::optional<fleet::FanOut> fan_out_;
};

}  // namespace belfry::app
