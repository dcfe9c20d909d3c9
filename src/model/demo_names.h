#pragma once

#include "model/alarm.h"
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

/// The resource attribute of the demo's spans, and the metadata of its bodies, whose value is `DEMO_ENVIRONMENT`.
inline constexpr const char* DEMO_ATTRIBUTE = "deployment.environment.name";

/// Whether a label has the value that is reserved for the demo. Users' data can have the label demo="true" too.
[[nodiscard]] inline bool has_demo_environment(const Dimensions& labels) {
    return std::ranges::any_of(labels, [](const auto& label) { return label.second == DEMO_ENVIRONMENT; });
}

/// Whether a label has one of the demo's names, which a real service or host can share.
[[nodiscard]] inline bool is_demo_label(std::string_view name, std::string_view value) {
    if (name == "job" && (value == "demo/orders" || value == "demo/returns")) return true;
    return std::ranges::count(DEMO_NAMES, host_without_port(value.substr(value.find('/') + 1))) > 0;
}

}  // namespace belfry::model
