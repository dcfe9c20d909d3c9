#pragma once

#include "schema/key.h"

namespace belfry::fleet {

struct FleetConfig;

[[nodiscard]] schema::Keys<FleetConfig> fleet_keys();  // [fleet]

}  // namespace belfry::fleet
