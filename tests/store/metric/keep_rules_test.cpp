#include "store/metric/keep_rules.h"

#include <doctest/doctest.h>

namespace belfry::store {

TEST_CASE("a retention rule applies only to series that have the labels that it names") {
    using Op = model::Matcher::Op;
    const auto keep_ms = [](Op op, const char* name, const char* value) {
        const std::vector<RetentionRule> rules = {{{.matchers = {model::Matcher::make(op, name, value).value()}}, 2},
                                                  {{}, 1}};
        const model::Labels labels{{"env", "prod"}};
        const RetentionRule* rule = retention_rule(rules, "default", model::LabelsView(labels.bytes()));
        return rule == nullptr ? 0 : rule->keep_ms;
    };
    CHECK(keep_ms(Op::not_equal, "env", "dev") == 2);
    CHECK(keep_ms(Op::not_equal, "env", "prod") == 1);
    CHECK(keep_ms(Op::equal, "team", "") == 2);
    CHECK(keep_ms(Op::equal, "evn", "dev") == 1);
    CHECK(keep_ms(Op::not_equal, "evn", "prod") == 0);
    CHECK(keep_ms(Op::regex, "evn", ".*") == 0);
}

}  // namespace belfry::store
