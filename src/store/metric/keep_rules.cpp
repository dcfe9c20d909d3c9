#include "store/metric/keep_rules.h"

namespace belfry::store {

RuleMatch KeepMatch::test(std::string_view of_tenant, model::LabelsView labels) const {
    return tenant.empty() || tenant == of_tenant ? match_rule(matchers, labels) : RuleMatch::no;
}

const RetentionRule* retention_rule(const std::vector<RetentionRule>& rules,
                                    std::string_view tenant,
                                    model::LabelsView labels) {
    for (const RetentionRule& rule : rules) {
        const RuleMatch match = rule.series.test(tenant, labels);
        if (match != RuleMatch::no) return match == RuleMatch::yes ? &rule : nullptr;
    }
    return nullptr;
}

}  // namespace belfry::store
