#pragma once

#include "model/labels.h"

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::fleet {

/// The current values of some series, by tenant and encoded labels.
struct Gauges {
    std::map<std::string, std::map<std::string, double>> by_tenant;

    /// Empty labels are omitted.
    void set(const std::string& tenant, std::string_view metric, std::vector<model::Label> labels, double value) {
        std::erase_if(labels, [](const model::Label& label) { return label.value.empty(); });
        labels.push_back({model::METRIC_NAME, metric});
        by_tenant[tenant][std::string(model::Labels::from(std::move(labels)).bytes())] = value;
    }
};

}  // namespace belfry::fleet
