#include "uptime/locations.h"

#include "base/url_secrets.h"

namespace belfry::uptime {
namespace {

constexpr size_t PROTOCOL_1_MONITORS_MAX = 500;

}  // namespace

std::string_view assignment_problem(const Monitor& monitor, const fleet::Heartbeat& agent) {
    if (agent.monitor_protocol < monitor.required_protocol())
        return "upgrade the agent: its version does not support this monitor's options";
    if (agent.is_write_only) return "the agent needs an API key to receive monitors";
    if (!agent.is_authenticated &&
        (!monitor.request.request_headers().empty() || masked_url(monitor.target) != monitor.target))
        return "to receive this monitor's headers and credentials, the agent needs the API key that it registered "
               "with; after changing its key, retire it once";
    return {};
}

Locations::Source Locations::source_of(const Monitor& monitor, const std::string& location) {
    using fleet::AgentState;
    if (location == SERVER_LOCATION) return {""};
    if (!std::exchange(is_loaded_, true)) {
        // A reinstalled host has two agents with one name for a while.
        for (const fleet::AgentView& view : registry_.list(std::nullopt)) {
            fleet::AgentView& chosen =
                agents_.try_emplace({view.agent.tenant, view.agent.facts.name}, view).first->second;
            if (view.state == AgentState::healthy || chosen.state == AgentState::silent) chosen = view;
        }
    }
    const auto found = agents_.find({monitor.tenant, location});
    if (found == agents_.end()) return {std::nullopt, "no agent has this name"};
    const fleet::AgentView& view = found->second;
    if (view.state == AgentState::silent) return {std::nullopt, "the agent is silent"};
    if (!view.agent.facts.runs_monitors) return {std::nullopt, "the agent does not run monitors (agent.monitors)"};
    if (!view.heartbeat) return {};
    if (const std::string_view problem = assignment_problem(monitor, *view.heartbeat); !problem.empty())
        return {std::nullopt, problem};
    if (view.heartbeat->monitor_protocol == 1 && view.heartbeat->checks.size() >= PROTOCOL_1_MONITORS_MAX)
        return {view.agent.facts.id, "upgrade the agent: its version runs at most 500 monitors"};
    return {view.agent.facts.id};
}

}  // namespace belfry::uptime
