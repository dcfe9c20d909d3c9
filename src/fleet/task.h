#pragma once

#include "base/result.h"
#include "query/budget.h"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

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

/// The next chunk of a node's response, or the error that ends it.
struct NodeResponse {
    std::string id;
    std::string name;
    Result<std::string> body = std::string();
    bool is_known_silent = false;  // the registry has already marked it as silent
    bool is_last = true;
};

/// The responses of all nodes to one task. Destroying it cancels the task where it still runs. One thread.
class ResponseStream {
  public:
    virtual ~ResponseStream() = default;
    /// Waits for more chunks, and returns none once all responses have ended. The first call returns a chunk, which may be
    /// empty, for each node that should run the task, ordered by name.
    [[nodiscard]] virtual Result<std::vector<NodeResponse>> next() = 0;
};

/// Waits for the whole response of each node, ordered by name. For small responses.
[[nodiscard]] Result<std::vector<NodeResponse>> read_all(ResponseStream& stream);

}  // namespace belfry::fleet
