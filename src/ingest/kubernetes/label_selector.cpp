#include "ingest/kubernetes/label_selector.h"

namespace belfry::ingest::kubernetes {

Result<LabelSelector> LabelSelector::read(const JsonView& json) {
    LabelSelector selector;
    for (const auto& [key, value] : pairs_of(json.get("matchLabels")))
        selector.requirements_.push_back({.key = key, .values = {value}});
    for (const JsonView& expression : elements_of(json.get("matchExpressions"))) {
        const std::string operation = expression.string_or("operator", "");
        Requirement requirement{.key = expression.string_or("key", ""),
                                .negated = operation == "NotIn" || operation == "DoesNotExist"};
        if (operation == "In" || operation == "NotIn") {
            for (const JsonView& value : elements_of(expression.get("values")))
                requirement.values.push_back(value.as_string().value_or(""));
            if (requirement.values.empty())
                return make_error(Code::invalid, "selector: operator {} needs values", operation);
        } else if (operation != "Exists" && operation != "DoesNotExist") {
            return make_error(Code::invalid, "selector: operator \"{}\" is not In, NotIn, Exists or DoesNotExist",
                              operation);
        }
        selector.requirements_.push_back(std::move(requirement));
    }
    return selector;
}

bool LabelSelector::matches(const Pairs& labels) const {
    return std::all_of(requirements_.begin(), requirements_.end(), [&](const Requirement& requirement) {
        const std::string* value = find_value(labels, requirement.key);
        const std::vector<std::string>& wanted = requirement.values;
        const bool found =
            value != nullptr && (wanted.empty() || std::find(wanted.begin(), wanted.end(), *value) != wanted.end());
        return found != requirement.negated;
    });
}

}  // namespace belfry::ingest::kubernetes
