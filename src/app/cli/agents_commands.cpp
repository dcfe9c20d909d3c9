// `belfry agents`: the agent registry of a server.
#include "app/cli/commands.h"
#include "app/cli/table.h"
#include "base/build_info.h"
#include "base/duration.h"
#include "base/plural.h"
#include "fleet/routes.h"
#include "http/url.h"

namespace belfry::app {
namespace {

std::string capture_summary(const JsonView& probes) {
    size_t active = 0;
    for (size_t i = 0; i < probes.size(); ++i)
        active += probes.at(i).bool_or("active", false) ? 1U : 0U;
    return probes.size() == 0 ? "-" : fmt::format("{} of {} probes", active, probes.size());
}

}  // namespace

Outcome agents_list_command(const config::CommandLine& line, const Remote& remote) {
    const Result<JsonView> body = remote.call("GET", std::string(fleet::AGENTS_PATH));
    if (!body.ok()) return failed(body.error());
    if (line.json) return {.out = body->dump() + "\n"};
    const JsonView agents = body->get("agents");
    if (agents.size() == 0) return {.out = "No agents. Start one with `belfry agent --to URL`.\n"};
    std::vector<std::vector<std::string>> rows = {
        {"NAME", "SITE", "STATE", "HEARTBEAT", "VERSION", "BACKLOG", "CAPTURE", "ID"}};
    std::string problems;
    for (size_t i = 0; i < agents.size(); ++i) {
        const JsonView agent = agents.at(i);
        const std::string name = agent.string_or("name", "");
        const std::string site = agent.string_or("site", "");
        const int64_t age_ms = agent.int_or("heartbeat_age_ms", 0);
        const std::string state = agent.string_or("state", "");
        const bool is_degraded = state == "healthy" && agent.get("issues").size() > 0;
        rows.push_back({name, site.empty() ? "-" : site, is_degraded ? "degraded" : state,
                        format_duration_ms(age_ms - age_ms % 1'000) + " ago",
                        describe_version(agent.string_or("version", ""), agent.string_or("commit", "")) +
                            (agent.bool_or("outdated", false) ? " (outdated)" : ""),
                        plural(agent.int_or("backlog_records", 0), "record"), capture_summary(agent.get("probes")),
                        agent.string_or("id", "")});
        if (const std::string problem = agent.string_or("problem", ""); !problem.empty())
            problems += fmt::format("{}: {}\n", name, problem);
    }
    return {.out = format_table(rows) + problems};
}

Outcome agents_retire_command(const config::CommandLine& line, const Remote& remote) {
    const Result<JsonView> body = remote.call("GET", std::string(fleet::AGENTS_PATH));
    if (!body.ok()) return failed(body.error());
    std::vector<std::string> ids;
    const JsonView agents = body->get("agents");
    for (size_t i = 0; i < agents.size(); ++i)
        if (const JsonView agent = agents.at(i);
            agent.string_or("name", "") == line.agent || agent.string_or("id", "") == line.agent)
            ids.push_back(agent.string_or("id", ""));
    if (ids.empty()) return failed(make_error(Code::not_found, "there is no agent '{}'", line.agent));
    if (ids.size() > 1)
        return failed(make_error(Code::conflict, "{} agents are named '{}'; use the ID", ids.size(), line.agent));
    const Result<JsonView> retired =
        remote.call("DELETE", fmt::format("{}/{}", fleet::AGENTS_PATH, http::percent_encode(ids[0])));
    if (!retired.ok()) return failed(retired.error());
    return {.out = line.json ? "{}\n" : fmt::format("Retired {}.\n", line.agent)};
}

}  // namespace belfry::app
