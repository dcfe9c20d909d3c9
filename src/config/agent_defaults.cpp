#include "config/agent_defaults.h"

#include "model/agent_ports.h"

namespace belfry::config {

Result<Overrides> agent_defaults(const Loaded& loaded) {
    const Config& config = loaded.config;
    for (const std::string& name : config.agent.ports)
        TRY(model::check_agent_port(name).context("agent.ports"));
    const auto is_chosen = [&](std::string_view name) { return std::ranges::count(config.agent.ports, name) > 0; };
    Overrides out;
    if (!config.forward.only && is_chosen("all")) return out;
    // A full backlog loses a whole segment at a time.
    const uint64_t segment_mib = std::clamp<uint64_t>(config.forward.keep_bytes >> 23, 1, 16);
    if (config.forward.only)
        out = {{"self.interval", "30s"},
               {"self.all_metrics", "false"},
               {"queue.ring_bytes", "2MiB"},
               {"journal.segment_bytes", fmt::format("{}MiB", segment_mib)}};
    out.emplace_back("kafka.listen", "");
    std::string aliases;
    for (const model::AgentPort& port : model::AGENT_PORTS) {
        const bool is_open = is_chosen("all") || is_chosen(port.name);
        for (const std::string_view key : port.keys)
            if (!is_open && !key.empty()) out.emplace_back(key, "");
        for (const std::string_view alias : port.aliases)
            if (is_open && !alias.empty()) aliases += fmt::format("{}127.0.0.1{}", aliases.empty() ? "" : ",", alias);
    }
    out.emplace_back("server.default_aliases", aliases);
    std::erase_if(out, [&](const auto& entry) {
        return std::ranges::count(loaded.sources, entry.first, &Overrides::value_type::first) > 0;
    });
    return out;
}

}  // namespace belfry::config
