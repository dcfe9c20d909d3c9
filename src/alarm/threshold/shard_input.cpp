#include "alarm/threshold/shard_input.h"

#include <algorithm>

namespace belfry::alarm {

using model::ALL_SHARDS;
using model::SHARD_LABEL;
using model::ShardMerge;

ShardInput ShardInput::of(const SubExpression& sub, const std::vector<std::string>& match_by) {
    const ShardMerge merge = model::shard_merge_of(sub.metric);
    if (merge == ShardMerge::none || std::ranges::find(match_by, SHARD_LABEL) != match_by.end()) return {};
    for (const auto& [name, value] : sub.dimensions)
        if (name == "capture_node" || (name == SHARD_LABEL && value != ALL_SHARDS)) return {};
    const bool partial = sub.function == (merge == ShardMerge::min ? Function::min : Function::max);
    return {.partial = partial, .merged = !partial || merge == ShardMerge::sum};
}

bool ShardInput::accepts(model::LabelsView labels) const {
    return labels.get(SHARD_LABEL) == ALL_SHARDS ? merged : partial || !model::is_partial_series(labels);
}

AlarmExpression with_merged_shards(AlarmExpression expression, const std::vector<std::string>& match_by) {
    for (SubExpression& sub : expression.subs)
        if (ShardInput::of(sub, match_by).merged) sub.dimensions.emplace_back(SHARD_LABEL, ALL_SHARDS);
    return expression;
}

}  // namespace belfry::alarm
