#include "shard/threshold_metrics.h"

#include "alarm/threshold/parser.h"
#include "base/log.h"
#include "catalog/alarm_definition.h"
#include "shard/shard_store.h"

namespace belfry::shard {
namespace {

bool depends_on_shards(const alarm::SubExpression& sub) {
    using alarm::Function;
    if (!sub.metric.starts_with("traces_spanmetrics_") && !sub.metric.starts_with("traces_service_graph_"))
        return false;
    for (const auto& [name, value] : sub.dimensions)
        if (name == SHARD_LABEL || name == "capture_node") return false;
    const auto holds = [&](double value) { return alarm::compare(value, sub.op, sub.threshold); };
    const bool tests_presence = holds(sub.function == Function::count ? 1 : std::numeric_limits<double>::min()) ==
                                holds(std::numeric_limits<double>::max());
    switch (sub.function) {
        case Function::max: return !sub.metric.ends_with("_max") && !tests_presence;
        case Function::min: return !sub.metric.ends_with("_min");
        case Function::last: return true;
        default: return !tests_presence;
    }
}

}  // namespace

Status check_threshold_across_shards(const alarm::AlarmExpression& expression) {
    const auto found = std::ranges::find_if(expression.subs, depends_on_shards);
    if (found == expression.subs.end()) return {};
    return make_error(Code::invalid,
                      "{}({}) would compare the partial values of single shards; use a PromQL alarm that aggregates a "
                      "range without ({}): sum of increase for a counter, max of max_over_time for a maximum",
                      alarm::to_string(found->function), found->metric, SHARD_LABEL);
}

std::shared_ptr<const ThresholdMetrics::Names> ThresholdMetrics::of(std::string_view tenant) {
    static const auto none = std::make_shared<const Names>();
    const std::lock_guard lock(mutex_);
    refresh();
    const auto found = by_tenant_.find(tenant);
    return found == by_tenant_.end() ? none : found->second;
}

std::vector<std::string> ThresholdMetrics::unsupported_definitions() {
    const std::lock_guard lock(mutex_);
    refresh();
    return unsupported_;
}

void ThresholdMetrics::refresh() {
    const auto definitions = catalog_.snapshot()->documents(catalog::ALARM_DEFINITION);
    if (std::exchange(definitions_, definitions) == definitions) return;
    by_tenant_.clear();
    unsupported_.clear();
    for (const auto& [id, document] : *definitions) {
        const auto definition = catalog::read_alarm_definition(*document);
        if (!definition.ok() || definition->language != catalog::AlarmLanguage::monasca) continue;
        const auto expression = alarm::parse_alarm_expression(definition->expression, limits_);
        if (!expression.ok()) continue;  // the engine reports it
        if (!check_threshold_across_shards(*expression).ok()) {
            unsupported_.push_back(id);
            log_warn("shard", "a threshold alarm compares the span metrics of single shards",
                     {{"tenant", document->tenant}, {"definition", id}});
        }
        std::shared_ptr<Names>& names = by_tenant_[document->tenant];
        if (!names) names = std::make_shared<Names>();
        for (const alarm::SubExpression& comparison : expression->subs)
            names->insert(comparison.metric);
    }
}

}  // namespace belfry::shard
