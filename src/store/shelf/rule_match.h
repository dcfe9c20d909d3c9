#pragma once

#include "model/labels.h"
#include "model/matcher.h"

namespace belfry::store {

enum class RuleMatch : uint8_t {
    no,
    unidentified,  // only because a label is missing, as it is if the rule misspells its name
    yes,
};

/// How a rule that deletes data matches a series or stream. Only `name=""` identifies one by a missing label.
[[nodiscard]] inline RuleMatch match_rule(const model::Matchers& matchers, model::LabelsView labels) {
    RuleMatch out = RuleMatch::yes;
    for (const model::Matcher& matcher : matchers) {
        const std::string_view value = labels.get(matcher.name());
        if (!matcher.matches(value)) return RuleMatch::no;
        if (value.empty() && !matcher.value().empty()) out = RuleMatch::unidentified;
    }
    return out;
}

}  // namespace belfry::store
