#pragma once

#include "alarm/threshold/ast.h"
#include "model/shard_label.h"

#include <string>
#include <vector>

namespace belfry::alarm {

/// Whether a comparison needs merged series in sharded mode, to give the result of an unsharded server.
[[nodiscard]] bool merges_shards(const SubExpression& sub, const std::vector<std::string>& match_by);

/// For queries in sharded mode: the comparisons that need merged series select them.
[[nodiscard]] AlarmExpression with_merged_shards(AlarmExpression expression, const std::vector<std::string>& match_by);

/// For a comparison from `with_merged_shards`.
[[nodiscard]] bool selects_merged_counter(const SubExpression& sub);

}  // namespace belfry::alarm
