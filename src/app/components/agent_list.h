#pragma once

#include "app/components/all.h"

namespace belfry::app {

/// `open_all` with `forward.only`: what collects, receives and forwards telemetry, and no store or engine.
[[nodiscard]] Result<FrontDoorComponent*> open_agent(ComponentList& all,
                                                     Shared& shared,
                                                     http::Router& router,
                                                     const SettledClock& clock);

}  // namespace belfry::app
