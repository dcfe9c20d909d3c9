#include "app/components/pxl.h"

#include "api/pixie/agent_statuses.h"
#include "api/pixie/distributed_run.h"
#include "api/pixie/profile_route.h"
#include "api/pixie/recording_routes.h"
#include "api/pixie/telemetry_tables.h"
#include "base/time_units.h"
#include "cluster/startup.h"
#include "fleet/routes.h"
#include "http/access.h"
#include "http/permission.h"
#include "http/trust.h"
#include "notify/net_line.h"

namespace belfry::app {
namespace {

constexpr std::string_view PIN_TASK = "pin";  // a script's task begins with its protocol version instead
constexpr int64_t PIN_TIMEOUT_MS = 1'000;

}  // namespace

http::Response PxlComponent::call_route(const http::Request& request) const {
    const http::Route* route = router_.find(request.method, request.path).route;
    INVARIANT(route != nullptr, "the OTLP routes and the list of agents are always registered");
    return route->handler(request);
}

pixie::FleetAccess PxlComponent::fleet_access() {
    return {.reaches_other_nodes =
                [this](const http::Identity& identity) {
                    return fan_out_->reaches_other_nodes(identity.tenant, http::sees_capture(identity));
                },
            .start = [this](const fleet::Task& task, query::Budget& budget) { return fan_out_->start(task, budget); },
            // Only the leader knows the heartbeats, and a follower's route asks it.
            .agents =
                [this](const http::Identity& identity) {
                    return pixie::agent_statuses_of(
                        call_route({.method = "GET", .path = std::string(fleet::AGENTS_PATH), .identity = identity}));
                },
            .timeout_ms = shared_.config.fleet.query_timeout_ms};
}

pixie::PxlParts PxlComponent::make_parts() {
    return {
        .clock = shared_.clock,
        .limits = shared_.config.query,
        .catalog = uses_.catalog.catalog(),
        .changes = uses_.catalog.changes(),
        .captured_tables = [this] { return uses_.capture.tables(); },
        .metadata = [this] { return uses_.capture.metadata(); },
        .tracer = uses_.capture.tracer(),
        .telemetry_tables = {pixie::metrics_table(uses_.queries.source(), [this] { uses_.metrics.settle(); }),
                             pixie::logs_table(uses_.logs.source(), [this] { uses_.logs.settle(); }),
                             pixie::spans_table(uses_.traces.source(), [this] { uses_.traces.settle(); }),
                             pixie::alarms_table(uses_.alarms.store(), [this] { uses_.alarms.settle(); })},
        .ingest = [this](const http::Request& request) { return call_route(request); },
        .fetch = [this](const http::Url& url, const http::FetchRequest& request,
                        const http::Identity& caller) -> Result<http::FetchResponse> {
            const auto& rules = shared_.config.notify;
            notify::Networks networks = TRY(notify::Networks::make(rules.allow_networks, rules.deny_networks));
            if (!http::may(caller, "server.manage")) networks.deny_unlisted_loopback();
            return notify::NetLine(shared_.clock, networks, -1).fetch(url, request);
        },
        .started_ns = ns_of_ms(shared_.server.start_ms),
        .version = shared_.server.version,
        .fleet = fleet_access(),
        .record = std::bind_front(&CaptureComponent::record, &uses_.capture),
    };
}

std::string PxlComponent::own_pin() const {
    if (shared_.config.server.tls_certificate != "self-signed") return "";
    return http::public_key_pin_in(shared_.data.certificates() + "/certificate.pem");
}

Result<fleet::ServerPins> PxlComponent::server_pins() const {
    fleet::ServerPins pins{.list = own_pin()};
    if (pins.list.empty()) return pins;
    query::Budget budget(shared_.config.query, shared_.clock);
    // Without a tenant, the task reaches no agent.
    const fleet::Task task{.body = std::string(PIN_TASK), .timeout_ms = PIN_TIMEOUT_MS, .includes_servers = true};
    const std::vector<fleet::NodeResponse> peers = TRY(fleet::read_all(*fan_out_->start(task, budget)));
    for (const fleet::NodeResponse& peer : peers) {
        if (!peer.body.ok())
            ++pins.unreachable_nodes;
        else if (!peer.body->empty())
            pins.list += "," + *peer.body;
    }
    return pins;
}

Status PxlComponent::open() {
    const auto run_here = [this, handler = pixie::fragment_handler(parts_, true)](
                              const fleet::NodeTask& task, const fleet::ResponseWriter& write) -> Status {
        if (task.body == PIN_TASK) return write(own_pin());
        if (!is_started_) return Error(Code::unavailable, "it is starting");
        return handler(task, write);
    };
    fan_out_.emplace(fleet::FanOut::Parts{.clock = shared_.clock,
                                          .catalog = parts_.catalog,
                                          .hub = hub_,
                                          .links = shared_.cluster != nullptr ? shared_.cluster->parts->links : nullptr,
                                          .limits = shared_.config.query,
                                          .handler = run_here});
    return {};
}

void PxlComponent::add_routes(http::Router& router) {
    pixie::add_pxl_routes(router, parts_);
    pixie::add_vizier_methods(router, parts_);
    pixie::add_profile_route(router, parts_);
    pixie::add_recording_routes(router, parts_);
    fleet::add_channel_route(router, hub_);
}

}  // namespace belfry::app
