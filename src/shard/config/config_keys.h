#pragma once

#include "schema/key.h"

namespace belfry::shard {

struct ShardConfig;

[[nodiscard]] schema::Keys<ShardConfig> shard_keys();  // [shards]

}  // namespace belfry::shard
