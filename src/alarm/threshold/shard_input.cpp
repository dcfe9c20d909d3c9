#include "alarm/threshold/shard_input.h"

#include <algorithm>

namespace belfry::alarm {

using model::ALL_SHARDS;
using model::SHARD_LABEL;

bool merges_shards(const SubExpression& sub, const std::vector<std::string>& match_by) {
    const auto selects_one_source = [](const auto& d) {
        return d.first == "capture_node" || (d.first == SHARD_LABEL && d.second != ALL_SHARDS);
    };
    return model::shard_merge_of(sub.metric) != model::ShardMerge::none &&
           std::ranges::count(match_by, SHARD_LABEL) == 0 && std::ranges::none_of(sub.dimensions, selects_one_source);
}

AlarmExpression with_merged_shards(AlarmExpression expression, const std::vector<std::string>& match_by) {
    for (SubExpression& sub : expression.subs)
        if (merges_shards(sub, match_by)) sub.dimensions.emplace_back(SHARD_LABEL, ALL_SHARDS);
    return expression;
}

bool selects_merged_counter(const SubExpression& sub) {
    const auto selects_all = [](const auto& d) { return d.first == SHARD_LABEL && d.second == ALL_SHARDS; };
    return model::shard_merge_of(sub.metric) == model::ShardMerge::sum &&
           std::ranges::any_of(sub.dimensions, selects_all);
}

}  // namespace belfry::alarm
