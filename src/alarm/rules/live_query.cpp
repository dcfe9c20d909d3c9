#include "alarm/rules/live_query.h"

#include <algorithm>

namespace belfry::alarm {

const promql::VectorSelector* live_selector(const Condition& condition) {
    if (!condition.split || !condition.value) return nullptr;
    const auto* selector = promql::try_as<promql::VectorSelector>(*condition.value);
    const bool is_current = selector != nullptr && selector->offset.ms == 0 && !selector->offset.expr &&
                            selector->at_time == promql::AtModifier();
    return is_current ? selector : nullptr;
}

std::vector<QueryRow> live_rows(const LiveSnapshot& snapshot, const promql::VectorSelector& selector) {
    std::vector<QueryRow> out;
    for (const auto& sample : snapshot.samples) {
        model::LabelsBuilder builder;
        for (const auto& [name, value] : sample->labels)
            if (!value.empty()) builder.set(name, value);
        model::Labels labels = builder.build();
        const bool is_selected = std::ranges::all_of(selector.matchers, [&](const model::Matcher& matcher) {
            return matcher.name() == model::METRIC_NAME || matcher.matches(labels.get(matcher.name()));
        });
        if (is_selected) out.push_back({std::move(labels), sample->value, &sample->annotations});
    }
    return out;
}

void add_live_annotations(const model::Dimensions& of_sample, model::Dimensions& annotations) {
    if (of_sample.empty()) return;
    std::map<std::string, std::string> all(annotations.begin(), annotations.end());
    for (const auto& [name, text] : of_sample)
        if (!all.emplace(name, text).second && name == "summary" && all[name] != text) all.emplace("description", text);
    annotations.assign(all.begin(), all.end());
}

}  // namespace belfry::alarm
