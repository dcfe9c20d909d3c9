#pragma once

#include "base/clock.h"
#include "http/router.h"

#include <string_view>

namespace belfry::shard {

class ShardNode;

inline constexpr std::string_view SHARDS_PATH = "/api/v1/belfry/shards";

/// `GET /api/v1/belfry/shards`, `GET .../object` and `POST .../adopt`. `node` is null without sharded mode; both outlive the router.
void add_shard_routes(http::Router& router, ShardNode* node, const Clock& clock);

}  // namespace belfry::shard
