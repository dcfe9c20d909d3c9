#include "model/external_labels.h"

#include <algorithm>

namespace belfry::model {

Labels with_external(LabelsView labels, LabelsView external) {
    std::vector<Label> all;
    for (const Label& label : external)
        all.push_back(label);
    for (const Label& label : labels)
        if (label.name != TENANT_LABEL) all.push_back(label);
    return Labels::from(std::move(all));  // of equal names the last wins
}

void attach_external_labels(const Dimensions& external, Alarm& alarm) {
    if (external.empty() || alarm.tenant != DEFAULT_TENANT) return;
    for (const auto& [name, value] : external)
        if (!name.empty() && !value.empty())
            alarm.annotations.emplace_back(std::string(EXTERNAL_LABEL_PREFIX) + name, value);
    std::ranges::sort(alarm.annotations);
}

}  // namespace belfry::model
