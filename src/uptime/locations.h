#pragma once

#include "fleet/registry.h"
#include "uptime/monitor.h"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace belfry::uptime {

/// Why the agent must not be assigned the monitor; empty if it can run it.
[[nodiscard]] std::string_view assignment_problem(const Monitor& monitor, const fleet::Heartbeat& agent);

/// Finds the agents behind location names. It reads the registry once, when it is first needed. One thread.
class Locations {
  public:
    /// `registry` outlives this.
    explicit Locations(const fleet::Registry& registry) : registry_(registry) {}

    struct Source {
        std::optional<std::string> id;  // of the agent, or empty for the server; none: its results do not count
        std::string_view missing_reason = "no result yet";
    };
    [[nodiscard]] Source source_of(const Monitor& monitor, const std::string& location);

  private:
    const fleet::Registry& registry_;
    bool is_loaded_ = false;
    std::map<std::pair<std::string, std::string>, fleet::AgentView> agents_;  // by tenant and name
};

}  // namespace belfry::uptime
