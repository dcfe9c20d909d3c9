#pragma once

#include "base/clock.h"
#include "fleet/chunk_queue.h"
#include "http/web_socket.h"

#include <memory>
#include <string>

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
    /// `chunks`, which outlives this, gets an empty chunk for each agent at once, and then their responses, without names.
    Call(const Hub& hub, const Task& task, const Clock& clock, ChunkQueue& chunks);
    ~Call();
    Call(const Call&) = delete;
    Call& operator=(const Call&) = delete;

    /// Fails the responses whose channel has closed or whose time is up. False once all responses have ended.
    bool poll();

  private:
    const std::shared_ptr<State> state_;
    const Clock& clock_;  // outlives this
    const int64_t timeout_ms_;
    const int64_t deadline_ms_;  // monotonic
    uint64_t id_ = 0;
};

}  // namespace belfry::fleet
