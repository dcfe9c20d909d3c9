#pragma once

#include "model/entity.h"

#include <algorithm>
#include <string_view>

namespace belfry::model {

/// The demo's services and hosts. The prefix keeps them out of queries that select a real one by name alone.
inline constexpr std::string_view DEMO_NAMES[] = {
    "demo-frontend",       "demo-catalog",   "demo-cart",     "demo-checkout", "demo-payment", "demo-shipping",
    "demo-recommendation", "demo-inventory", "demo-postgres", "demo-shop-1",   "demo-shop-2",  "demo-shop-3",
    "demo-shop-4",         "demo-db-1",      "demo-cache-1",  "demo-backup-1",
};

/// Whether a label marks demo data. An aggregate may have kept only the service, the job or the instance.
[[nodiscard]] inline bool is_demo_label(std::string_view name, std::string_view value) {
    if (value == DEMO_ENVIRONMENT || (name == "demo" && value == "true")) return true;
    if (name == "job" && (value == "demo/orders" || value == "demo/returns")) return true;
    return std::ranges::count(DEMO_NAMES, host_without_port(value.substr(value.find('/') + 1))) > 0;
}

}  // namespace belfry::model
