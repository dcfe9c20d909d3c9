#pragma once

#include "model/labels.h"

#include <span>
#include <string_view>

namespace belfry::alarm {

/// Alerts of kube-prometheus whose failure a built-in alarm also reports. All lists are separated by spaces.
struct StockAlerts {
    std::string_view names;
    std::string_view covered_by;         // keys of built-in alarms
    std::string_view equal_labels = {};  // empty: both concern one workload or node
    bool outlasts_failure = false;       // the alert keeps firing after a recovery
};

/// A name can be in several rows.
[[nodiscard]] std::span<const StockAlerts> stock_alerts();

/// The labels of an alert, with `workload` in place of the label that names its Deployment, Job or other controller.
[[nodiscard]] model::Labels with_workload(model::LabelsView alert);

}  // namespace belfry::alarm
