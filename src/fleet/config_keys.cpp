#include "fleet/config_keys.h"

#include "fleet/fleet_config.h"

namespace belfry::fleet {

schema::Keys<FleetConfig> fleet_keys() {
    using schema::MINUTE;
    using schema::SECOND;
    return {
        schema::duration_key(
            "fleet.silent_after", {SECOND, 10 * MINUTE}, &FleetConfig::silent_after_ms,
            "An agent without a heartbeat for this long is silent. Agents send four heartbeats in this time."),
        schema::duration_key("fleet.retire_after", {0, 365 * schema::DAY}, &FleetConfig::retire_after_ms,
                             "A silent agent is retired automatically this long after its last heartbeat. 0 keeps it."),
        schema::duration_key(
            "fleet.query_timeout", {100, 10 * MINUTE}, &FleetConfig::query_timeout_ms,
            "How long a PxL script waits for agents and other cluster nodes. Those that have not responded are "
            "reported as incomplete."),
        schema::count_key("fleet.agents_max", "agents", {1, 100'000}, &FleetConfig::agents_max,
                          "Maximum number of registered agents per tenant. Further agents can still send telemetry."),
    };
}

}  // namespace belfry::fleet
