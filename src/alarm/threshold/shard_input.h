#pragma once

#include "alarm/threshold/ast.h"
#include "model/shard_label.h"

#include <string>
#include <vector>

namespace belfry::alarm {

/// The series that a comparison needs in sharded mode to give the result of an unsharded server. Partial series are used wherever they
/// cannot change that result, because they also arrive while a shard is unavailable.
struct ShardInput {
    bool partial = true;
    bool merged = false;

    [[nodiscard]] static ShardInput of(const SubExpression& sub, const std::vector<std::string>& match_by);
    [[nodiscard]] bool accepts(model::LabelsView labels) const;
    friend bool operator==(const ShardInput&, const ShardInput&) = default;
};

/// For queries in sharded mode: the comparisons that need merged series select them.
[[nodiscard]] AlarmExpression with_merged_shards(AlarmExpression expression, const std::vector<std::string>& match_by);

}  // namespace belfry::alarm
