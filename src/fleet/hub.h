#pragma once

#include "base/clock.h"
#include "fleet/task.h"
#include "http/web_socket.h"
#include "query/budget.h"

#include <memory>
#include <string>
#include <vector>

namespace belfry::fleet {

/// The channels of the agents that are connected to this node. Any thread.
class Hub {
  public:
    Hub();

    /// The socket for a new channel. It replaces the agent's previous one.
    [[nodiscard]] std::shared_ptr<http::WebSocket> attach(const std::string& tenant, const std::string& agent_id);
    /// Forgets closed channels.
    void sweep();

    class Call;

  private:
    struct State;
    const std::shared_ptr<State> state_;  // sockets may outlive this
};

/// One task, sent to the connected agents of its tenant. Destroying it cancels the task where it still runs. One thread.
class Hub::Call {
  public:
    Call(const Hub& hub, const Task& task, const Clock& clock);
    ~Call();
    Call(const Call&) = delete;
    Call& operator=(const Call&) = delete;

    /// Waits for all agents, until the task's timeout. Received bytes are charged to `budget`. Responses have no names.
    [[nodiscard]] Result<std::vector<NodeResponse>> wait(query::Budget& budget);

  private:
    const std::shared_ptr<State> state_;
    const Clock& clock_;  // outlives this
    const int64_t timeout_ms_;
    const int64_t deadline_ms_;  // monotonic
    uint64_t id_ = 0;
};

}  // namespace belfry::fleet
