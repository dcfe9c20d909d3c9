#include "events/config_keys.h"

#include "events/events_config.h"

namespace belfry::events {

schema::Keys<EventsConfig> events_keys() {
    return {
        schema::switch_key("events.detect", &EventsConfig::detect,
                           "Detect deployments, restarts, OOM kills, configuration changes and exceptions."),
        schema::duration_key("events.metric_interval", {schema::SECOND, 10 * schema::MINUTE},
                             &EventsConfig::metric_interval_ms,
                             "How often new samples are checked for restarts, reboots and OOM kills."),
        schema::count_key("events.error_groups_max", "groups", {1, 100'000}, &EventsConfig::error_groups_max,
                          "Maximum number of error groups per tenant. Further exceptions are counted as ungrouped."),
        schema::count_key("events.service_error_groups_max", "groups", {1, 100'000},
                          &EventsConfig::service_error_groups_max, "Maximum number of error groups of one service."),
        schema::count_key("events.services_max", "services", {1, 1'000'000}, &EventsConfig::services_max,
                          "Maximum number of services per tenant whose deployments and restarts are detected."),
    };
}

}  // namespace belfry::events
