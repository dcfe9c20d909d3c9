#include "shard/threshold_metrics.h"

#include "alarm/threshold/parser.h"
#include "alarm/threshold/shard_input.h"
#include "catalog/alarm_definition.h"

namespace belfry::shard {

std::shared_ptr<const ThresholdMetrics::Names> ThresholdMetrics::of(std::string_view tenant) {
    static const auto none = std::make_shared<const Names>();
    const std::lock_guard lock(mutex_);
    refresh();
    const auto found = by_tenant_.find(tenant);
    return found == by_tenant_.end() ? none : found->second;
}

std::shared_ptr<const ThresholdMetrics::MergedByTenant> ThresholdMetrics::merged() {
    const std::lock_guard lock(mutex_);
    refresh();
    return merged_;
}

void ThresholdMetrics::refresh() {
    const auto definitions = catalog_.snapshot()->documents(catalog::ALARM_DEFINITION);
    if (std::exchange(definitions_, definitions) == definitions) return;
    by_tenant_.clear();
    merged_ = std::make_shared<MergedByTenant>();
    for (const auto& [id, document] : *definitions) {
        const auto definition = catalog::read_alarm_definition(*document);
        if (!definition.ok() || definition->language != catalog::AlarmLanguage::monasca) continue;
        const auto expression = alarm::parse_alarm_expression(definition->expression, limits_);
        if (!expression.ok()) continue;  // the engine reports it
        std::shared_ptr<Names>& names = by_tenant_[document->tenant];
        if (!names) names = std::make_shared<Names>();
        for (const alarm::SubExpression& comparison : expression->subs) {
            const bool is_merged = alarm::merges_shards(comparison, definition->match_by);
            (*names)[comparison.metric] |= !is_merged;
            if (!is_merged) continue;
            Merged& wanted = (*merged_)[document->tenant];
            int64_t& since_ms = wanted.try_emplace(comparison.metric, INT64_MAX).first->second;
            since_ms = std::min(since_ms, definition->started_ms());
        }
    }
}

}  // namespace belfry::shard
