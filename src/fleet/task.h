#pragma once

#include "base/result.h"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace belfry::fleet {

/// A request to all nodes of a tenant. The fan-out does not interpret its bytes.
struct Task {
    std::string tenant;
    std::string body;
    std::map<std::string, std::string, std::less<>> by_node;  // an addition for a single node, by its ID
    int64_t timeout_ms = 0;
    bool includes_servers = false;  // the other cluster nodes run it, too, and not just their agents
};

/// A task as one node receives it.
struct NodeTask {
    std::string body;
    std::string addition;
    int64_t timeout_ms = 0;
    std::shared_ptr<const std::atomic<bool>> cancelled;  // may be null
};

/// Appends to a node's response. It may block, and fails when nobody waits for the response any more.
using ResponseWriter = std::function<Status(std::string_view bytes)>;
/// Runs a task on this node. Any thread.
using TaskHandler = std::function<Status(const NodeTask& task, const ResponseWriter& write)>;

/// A node's whole response, or why there is none.
struct NodeResponse {
    std::string id;
    std::string name;
    Result<std::string> body = std::string();
    bool is_known_silent = false;  // the registry has already marked it as silent
};

}  // namespace belfry::fleet
