#include "app/keep_rules.h"

#include "base/number.h"
#include "query/promql/parser.h"

namespace belfry::app {
namespace {

template <typename Rule>
Status parse_matches(std::vector<Rule>& rules, std::string_view key) {
    for (size_t i = 0; i < rules.size(); i++) {
        if (rules[i].series.match == "{}") continue;  // every series
        auto matchers = promql::parse_selector(rules[i].series.match);
        if (!matchers.ok()) return std::move(matchers).error().context("{}, rule {}: match", key, i + 1);
        rules[i].series.matchers = std::move(*matchers);
    }
    return {};
}

}  // namespace

Result<store::MetricStoreConfig> with_keep_rules(store::MetricStoreConfig config) {
    TRY(parse_matches(config.retention_rules, "metric.retention"));
    TRY(parse_matches(config.downsample_rules, "metric.downsample"));
    return config;
}

RetentionRuleRef longest_retention_rule(const config::Config& config) {
    RetentionRuleRef out;
    const auto visit = [&](std::string_view key, const auto& rules) {
        for (size_t i = 0; i < rules.size(); ++i)
            if (rules[i].keep_ms > out.keep_ms) out = {key, i + 1, rules[i].keep_ms};
    };
    visit("metric.retention", config.metric_store.retention_rules);
    visit("trace.retention", config.trace_store.retention_rules);
    visit("logs.retention", config.log_store.retention_rules);
    return out;
}

Status check_retention_rules(const config::Config& config, int64_t retention_ms) {
    const RetentionRuleRef rule = longest_retention_rule(config);
    if (rule.keep_ms <= retention_ms) return {};
    return make_error(Code::invalid,
                      "{}, rule {}: keep = {} exceeds the retention of {}; raise server.retention, and add a rule "
                      "that shortens it for the other data",
                      rule.key, rule.number, format_duration_ms(rule.keep_ms), format_duration_ms(retention_ms));
}

}  // namespace belfry::app
