#pragma once

#include "base/clock.h"
#include "base/event_flag.h"
#include "fleet/heartbeat.h"
#include "fleet/monitor.h"
#include "fleet/server_access.h"
#include "fleet/task.h"

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>

namespace belfry::fleet {

/// An agent's side of the fleet: it sends heartbeats and, if it runs scripts, keeps a channel open. It only dials out, and
/// retries with backoff until it is destroyed.
class AgentClient {
  public:
    struct Parts {
        Clock& clock;  // outlives this
        ServerAccess server;
        AgentFacts facts;
        /// Adds the current state to a heartbeat.
        std::function<void(Heartbeat&)> describe;
        /// Receives all monitors of this agent after each heartbeat, if `facts.runs_monitors` is set.
        std::function<void(const std::vector<Monitor>&)> assign;
        TaskHandler handler;  // used if `facts.runs_scripts` is set
        /// Receives the sequence number of the last result that the server has accepted. May be null.
        std::function<void(int64_t)> acknowledge = {};
    };
    [[nodiscard]] static Result<std::unique_ptr<AgentClient>> start(Parts parts);
    ~AgentClient();
    AgentClient(const AgentClient&) = delete;
    AgentClient& operator=(const AgentClient&) = delete;

    /// Why the server does not know this agent or cannot run scripts on it; empty if nothing fails. Any thread.
    [[nodiscard]] std::string problem() const;

    static constexpr int64_t BACKOFF_MS_MIN = 500;
    static constexpr int64_t BACKOFF_MS_MAX = 15'000;
    static constexpr int64_t PING_MS = 10'000;
    static constexpr int64_t CHANNEL_SILENCE_MS = 25'000;  // then the connection is considered dead
    static constexpr size_t TASK_BYTES_MAX = 16 << 20;

  private:
    explicit AgentClient(Parts parts) : parts_(std::move(parts)), started_ms_(parts_.clock.now_ms()) {}
    void send_heartbeats();
    /// Returns the time until the next one.
    [[nodiscard]] Result<int64_t> send_heartbeat(http::FetchConnection& connection);
    void keep_channel();
    /// Returns when the channel fails.
    [[nodiscard]] Status serve_channel();
    /// Logs when `problem` begins or ends.
    void report(std::string& problem, std::string_view what, const std::string& error);

    const Parts parts_;
    const int64_t started_ms_;
    const EventFlag stopping_;
    const EventFlag has_output_;
    std::atomic<bool> is_registered_{false};
    bool has_backlog_ = false;  // of results, after the last heartbeat; only its thread uses this
    mutable std::mutex mutex_;  // guards both below
    std::string heartbeat_problem_;
    std::string channel_problem_;
    EventFlag has_registered_;
    std::thread heartbeat_thread_;
    std::thread channel_thread_;
};

}  // namespace belfry::fleet
