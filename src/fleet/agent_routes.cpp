#include "base/version.h"
#include "fleet/agent_health.h"
#include "fleet/channel_message.h"
#include "fleet/install_text.h"
#include "fleet/routes.h"
#include "http/permission.h"
#include "http/route_table.h"
#include "table/types.h"

namespace belfry::fleet {
namespace {

struct AgentApi {
    Registry& registry;
    std::function<Result<ServerPins>()> pins;
};

struct HeartbeatApi {
    Registry& registry;
    const MonitorBook& monitors;
};

http::Response open_channel(Hub* hub, const http::Request& request) {
    const std::optional<table::Uint128> id = table::parse_uint128(request.query.get("id").value_or(""));
    if (!id) return http::error_response(Error(Code::invalid, "the parameter id must be the agent's UUID"));
    // A request that is no valid handshake must not close the agent's open channel.
    http::Response checked = http::accept_web_socket(request, std::make_shared<http::WebSocket>());
    if (checked.status != 101) return checked;
    return http::accept_web_socket(request, hub->attach(request.identity.tenant, table::to_text(*id)));
}

Result<http::Response> post_heartbeat(const HeartbeatApi& api, const http::Request& request) {
    Heartbeat heartbeat = TRY(Heartbeat::parse(request.body));
    const AgentFacts& agent = heartbeat.agent;
    const std::string credential = http::has_credential(request.identity) ? request.identity.user : "";
    heartbeat.is_authenticated =
        agent.runs_monitors && api.registry.owns_name(request.identity.tenant, agent.name, credential);
    heartbeat.is_write_only = credential.empty() && request.identity.tenant_bound;
    TRY(api.registry.receive(request.identity.tenant, heartbeat, request.remote_address, credential));
    if (agent.runs_monitors) api.monitors.states().receive(request.identity.tenant, heartbeat);
    JsonWriter json;
    json.begin_object().field("heartbeat_ms", api.registry.config().heartbeat_ms()).key("monitors").begin_array();
    if (agent.runs_monitors && agent.name != SERVER_LOCATION)
        for (const Monitor& monitor : api.monitors.assigned_to(request.identity.tenant, agent.name))
            if (uptime::assignment_problem(monitor, heartbeat).empty()) monitor.write_assignment(json);
    return http::json_response(json.end_array().end_object().take());
}

std::string_view state_name(AgentState state) {
    return state == AgentState::healthy ? "healthy" : state == AgentState::silent ? "silent" : "unknown";
}

http::Response get_agents(const AgentApi& api, const http::Request& request) {
    JsonWriter json;
    json.begin_object().field("server_version", VERSION).key("agents").begin_array();
    const Heartbeat nothing;
    for (const AgentView& view : api.registry.list(request.identity.tenant)) {
        const Heartbeat& last = view.heartbeat ? *view.heartbeat : nothing;
        view.agent.facts.write(json.begin_object());
        json.field("state", state_name(view.state))
            .field("outdated", is_older_version(view.agent.facts.version, VERSION));
        json.field("address", view.agent.address).field("registered_ms", view.agent.registered_ms);
        json.field("started_ms", last.started_ms).field("heartbeat_age_ms", view.heartbeat_age_ms);
        json.field("backlog_records", last.backlog_records).field("backlog_age_ms", last.backlog_age_ms);
        if (view.clock_skew_ms) json.field("clock_skew_ms", *view.clock_skew_ms);
        json.field("rejected_items", last.rejected_items).key("issues").begin_array();
        const std::vector<AgentIssue> issues = issues_of(view);
        for (const AgentIssue& issue : issues)
            json.begin_object().field("kind", issue.kind).field("message", issue.message).end_object();
        json.end_array();
        const std::string problem = issues.empty() ? "" : issues.front().message;
        write_probes(json.field("problem", problem).key("probes"), last.probes);
        json.end_object();
    }
    return http::json_response(json.end_array().end_object().take());
}

Result<http::Response> delete_agent(const AgentApi& api, const http::Request& request) {
    TRY(api.registry.retire(request.identity.tenant, request.path_params.at("id"), request.identity.user));
    return http::empty_response();
}

Result<http::Response> get_install_text(const AgentApi& api, const http::Request& request) {
    InstallOptions options{.url = request.query.get("url").value_or(""),
                           .site = request.query.get("site").value_or(""),
                           .image = request.query.get("image").value_or(""),
                           .capture = request.query.get("capture") == "true",
                           .monitors = request.query.get("monitors") == "true",
                           .ports = request.query.get("ports").value_or("")};
    if (options.ports.empty()) options.ports = "none";
    if (api.pins) options.pins = TRY(api.pins());
    std::string text = TRY(install_text(request.query.get("format").value_or("command"), options));
    return http::Response{.content_type = "text/plain; charset=utf-8", .body = std::move(text)};
}

}  // namespace

void add_channel_route(http::Router& router, Hub& hub) {
    http::add_routes<Hub*>(router, &hub,
                           {{"GET",
                             std::string(CHANNEL_PATH),
                             "agents.connect",
                             open_channel,
                             {.placement = http::Placement::this_node}}});
}

void add_agent_routes(http::Router& router,
                      Registry& registry,
                      const MonitorBook& monitors,
                      std::function<Result<ServerPins>()> pins) {
    add_registry_routes(router, registry, std::move(pins));
    add_heartbeat_route(router, registry, monitors);
}

void add_heartbeat_route(http::Router& router, Registry& registry, const MonitorBook& monitors) {
    http::add_routes<HeartbeatApi>(router, {registry, monitors},
                                   {{"POST", std::string(HEARTBEAT_PATH), http::Access::ingest, post_heartbeat}},
                                   {.plain_body = true});
}

void add_registry_routes(http::Router& router, Registry& registry, std::function<Result<ServerPins>()> pins) {
    using http::Access;
    const std::string root(AGENTS_PATH);
    const http::RouteTable<AgentApi> rows = {
        {"GET", root, Access::read, get_agents, {.skips_query_queue = true}},
        {"GET", root + "/install", Access::read, get_install_text},
        {"DELETE", root + "/:id", "agents.manage", delete_agent},
    };
    http::add_routes(router, AgentApi{registry, std::move(pins)}, rows, {.plain_body = true});
}

}  // namespace belfry::fleet
