#include "notify/demo_alarms.h"

#include "model/demo_names.h"

#include <algorithm>

namespace belfry::notify {

bool is_demo_alarm(const catalog::Catalog& catalog, const model::Alarm& alarm) {
    if (alarm.tenant != model::DEFAULT_TENANT || !catalog.snapshot()->settings.contains("demo")) return false;
    const auto is_demo = [](const model::Dimensions& labels) {
        return std::ranges::any_of(labels,
                                   [](const auto& label) { return model::is_demo_label(label.first, label.second); });
    };
    return is_demo(alarm.labels) ||
           (!alarm.metrics.empty() &&
            std::ranges::all_of(alarm.metrics, [&](const auto& metric) { return is_demo(metric.dimensions); }));
}

}  // namespace belfry::notify
