#pragma once

#include <cstdint>

namespace belfry::events {

struct EventsConfig {
    bool detect = true;
    int64_t metric_interval_ms = 30'000;
    uint64_t error_groups_max = 5'000;  // per tenant
    uint64_t service_error_groups_max = 500;
    uint64_t services_max = 10'000;  // per tenant
};

}  // namespace belfry::events
