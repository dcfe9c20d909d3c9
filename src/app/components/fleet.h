#pragma once

#include "api/pixie/scheduler.h"
#include "app/component.h"
#include "app/components/identity.h"
#include "app/components/pxl.h"
#include "app/gauge_writer.h"
#include "app/periodic.h"
#include "fleet/registry.h"

#include <list>
#include <optional>

namespace belfry::app {

/// The leader's part of the fleet: the agent registry and scheduled scripts. It starts no thread until one of
/// them exists.
class FleetComponent final : public Component {
  public:
    struct Uses {
        datapath::Metrics& metrics;
        CatalogComponent& catalog;
        AlarmComponent& alarms;
        PxlComponent& pxl;
        IdentityComponent& identity;
    };
    FleetComponent(Shared& shared, Uses uses);

    [[nodiscard]] fleet::Registry& registry() { return registry_; }

    void add_routes(http::Router& router) override;
    void every_second() override;
    void stop() override;

  private:
    [[nodiscard]] bool has_documents(std::string_view kind) const;
    void tick();
    [[nodiscard]] Status publish();

    Shared& shared_;
    const Uses uses_;
    fleet::Registry registry_;
    pixie::Scheduler scheduler_;
    // Only `tick` uses the next three.
    GaugeWriter gauges_;
    int64_t next_publish_ms_ = 0;  // monotonic
    bool is_failing_ = false;
    std::optional<Periodic> ticks_;
    std::list<Periodic> schedule_threads_;
};

}  // namespace belfry::app
