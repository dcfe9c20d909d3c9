#include "notify/demo_alarms.h"

#include "base/json.h"
#include "model/demo_names.h"

#include <algorithm>

namespace belfry::notify {

bool is_demo_alarm(const catalog::Catalog& catalog, const model::Alarm& alarm) {
    if (alarm.tenant != model::DEFAULT_TENANT) return false;
    const auto snapshot = catalog.snapshot();
    const auto setting = snapshot->settings.find("demo");
    if (setting == snapshot->settings.end()) return false;
    const auto is_demo = [&](const model::Dimensions& labels) {
        if (model::has_demo_environment(labels)) return true;
        bool has_name = false;
        for (const auto& [name, value] : labels) {
            if (name == model::ENTITY_ENVIRONMENT_LABEL && !value.empty()) return false;
            has_name = has_name || model::is_demo_label(name, value);
        }
        if (!has_name) return false;
        const Result<JsonView> demo = JsonView::parse(setting->second);
        return demo.ok() && alarm.created_ms >= demo->int_or("since_ms", 0);
    };
    return is_demo(alarm.labels) ||
           (!alarm.metrics.empty() &&
            std::ranges::all_of(alarm.metrics, [&](const auto& metric) { return is_demo(metric.dimensions); }));
}

}  // namespace belfry::notify
