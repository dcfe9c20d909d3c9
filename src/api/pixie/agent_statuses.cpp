#include "api/pixie/agent_statuses.h"

#include "base/json.h"
#include "base/time_units.h"

namespace belfry::pixie {

Result<std::vector<pxl::AgentStatus>> agent_statuses_of(const http::Response& response) {
    const JsonView body = TRY(JsonView::parse(response.body));
    if (response.status != 200)
        return make_error(Code::unavailable, "cannot list the agents: {}", body.string_or("error", ""));
    const JsonView agents = body.get("agents");
    std::vector<pxl::AgentStatus> out;
    for (size_t i = 0; i < agents.size(); ++i) {
        const JsonView agent = agents.at(i);
        out.push_back({.id = table::parse_uint128(agent.string_or("id", "")).value_or(table::Uint128{}),
                       .asid = static_cast<uint32_t>(agent.int_or("asid", 0)),
                       .name = agent.string_or("name", ""),
                       .address = agent.string_or("address", ""),
                       .site = agent.string_or("site", ""),
                       .version = agent.string_or("version", ""),
                       .is_healthy = agent.string_or("state", "") != "silent",
                       .started_ns = ns_of_ms(agent.int_or("started_ms", 0)),
                       .heartbeat_age_ns = ns_of_ms(agent.int_or("heartbeat_age_ms", 0)),
                       .backlog_records = static_cast<uint64_t>(agent.int_or("backlog_records", 0)),
                       .probes = agent.get("probes").dump()});
    }
    return out;
}

}  // namespace belfry::pixie
