#pragma once

#include "api/belfry/status_sources.h"

#include <string>
#include <string_view>

namespace belfry::shard {

class ShardNode;

/// The cause of an error for any user: it names no broker, bucket, object or destination.
[[nodiscard]] std::string public_cause(std::string_view error);

/// For the status page, which every tenant can read.
void add_shard_status(const ShardNode& node, api::StatusFacts& out);

}  // namespace belfry::shard
