#pragma once

#include "config/config.h"
#include "fleet/agent_client.h"
#include "uptime/monitor_runner.h"

#include <functional>
#include <memory>
#include <string>

namespace belfry::app {

/// The name under which an agent registers.
[[nodiscard]] std::string agent_name(const config::Config& config);
/// Applies `agent.server_pins` to all connections to `url`. Call it before the first one.
[[nodiscard]] Status pin_server(const config::Config& config, std::string_view url);

/// What both forms of `belfry agent` do for their server: heartbeats, uptime monitors and scripts.
class ManagedAgent {
  public:
    struct Options {
        std::string url;
        std::string key;
        std::string key_file;
        uint32_t asid = 0;
        std::function<void(fleet::Heartbeat&)> describe;
        fleet::TaskHandler handler;  // null: it runs no scripts
    };
    [[nodiscard]] static Result<std::unique_ptr<ManagedAgent>> start(const config::Config& config,
                                                                     const Options& options);

    [[nodiscard]] std::string problem() const { return client_->problem(); }

  private:
    uptime::MonitorRunner monitors_{system_clock()};
    std::unique_ptr<fleet::AgentClient> client_;
};

}  // namespace belfry::app
