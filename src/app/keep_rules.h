#pragma once

#include "base/result.h"
#include "config/config.h"
#include "store/metric/metric_store_config.h"

namespace belfry::app {

/// The selectors of the rules of keeping, parsed; `invalid` names the key and the rule.
[[nodiscard]] Result<store::MetricStoreConfig> with_keep_rules(store::MetricStoreConfig config);

struct RetentionRuleRef {
    std::string_view key;
    size_t number = 0;
    int64_t keep_ms = 0;  // 0: there is no rule
};
/// Of metrics, traces and logs.
[[nodiscard]] RetentionRuleRef longest_retention_rule(const config::Config& config);
/// Files expire after `retention_ms`, so a rule with a longer `keep` cannot be applied.
[[nodiscard]] Status check_retention_rules(const config::Config& config, int64_t retention_ms);

}  // namespace belfry::app
