#pragma once

#include "http/health.h"
#include "http/router.h"
#include "queue/queue.h"

namespace belfry::cluster {

class Node;
struct ShardHealth;

/// All outlive the router.
struct NodeApi {
    Node* node = nullptr;  // null on a single node
    const http::Readiness& readiness;
    const queue::Queue& wal;
    const std::function<ShardHealth()>& shards;  // empty without shards
};

/// `/api/v1/belfry/nodes` and `/-/writable`.
void add_node_routes(http::Router& router, const NodeApi& api);

}  // namespace belfry::cluster
