#pragma once

#include "table/metadata.h"

#include <optional>
#include <string>
#include <string_view>

namespace belfry::table {

/// Selects the captured processes of a service or dependency. A part that is not set matches any value.
struct ServiceSelector {
    std::string name;
    std::optional<std::string> name_space = {};
    std::optional<std::string> environment = {};

    bool operator==(const ServiceSelector&) const = default;

    [[nodiscard]] bool matches(const Workload& workload) const {
        return (name.empty() || name == workload.short_service_name() || name == workload.dependency) &&
               (!name_space || *name_space == workload.service_namespace) &&
               (!environment || *environment == workload.environment);
    }
};

}  // namespace belfry::table
