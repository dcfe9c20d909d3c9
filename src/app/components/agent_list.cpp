#include "app/components/agent_list.h"

#include "api/pixie/profile_route.h"
#include "api/pixie/recording_routes.h"
#include "app/components/agent.h"
#include "app/components/audit.h"
#include "app/components/blob_api.h"
#include "app/components/checks.h"
#include "app/components/configuration.h"
#include "app/components/data_path.h"
#include "app/components/diagnostics.h"
#include "app/components/known_time.h"
#include "app/components/log_ports.h"
#include "app/components/log_sources.h"
#include "app/components/monasca.h"
#include "app/components/own_pages.h"
#include "app/components/receivers.h"
#include "app/components/scraping.h"
#include "app/components/socket_receivers.h"
#include "app/health_gauges.h"
#include "base/time_units.h"
#include "http/access.h"
#include "http/permission.h"
#include "notify/net_line.h"

namespace belfry::app {
namespace {

/// Runs the health checks. The server raises their alarms from the forwarded metric.
class AgentHealthComponent final : public Component {
  public:
    AgentHealthComponent(Shared& shared, const ComponentList& all, AgentComponent& agent)
        : status_(shared, all),
          agent_(agent),
          host_(shared.config.host.instance.empty() ? shared.server.node : shared.config.host.instance) {}

    void every_second() override {
        constexpr int64_t CHECK_EVERY_S = 5;
        if (seconds_++ % CHECK_EVERY_S != 0) return;
        const api::StatusFacts facts = status_.facts();
        const std::vector<api::ProblemFacts> findings = api::health_findings(facts);
        gauges_.update(host_, facts, findings);
        agent_.set_findings(findings);
    }

  private:
    const AppStatus status_;
    AgentComponent& agent_;  // outlives this
    const std::string host_;
    HealthGauges gauges_;
    int64_t seconds_ = 0;
};

/// What the server's scripts need to read this host's captured tables.
pixie::PxlParts fragment_parts(Shared& shared, CatalogComponent& catalog, CaptureComponent& capture) {
    return {.clock = shared.clock,
            .limits = shared.config.query,
            .catalog = catalog.catalog(),
            .changes = catalog.changes(),
            .captured_tables = [&capture] { return capture.tables(); },
            .metadata = [&capture] { return capture.metadata(); },
            .started_ns = ns_of_ms(shared.server.start_ms),
            .version = shared.server.version,
            .record = std::bind_front(&CaptureComponent::record, &capture)};
}

/// Runs local scripts on the captured tables. Tracepoints work only this way, not through the server.
class AgentPxlComponent final : public Component {
  public:
    AgentPxlComponent(Shared& shared, const http::Router& router, CatalogComponent& catalog, CaptureComponent& capture)
        : parts_(fragment_parts(shared, catalog, capture)) {
        parts_.tracer = capture.tracer();
        parts_.ingest = [&router](const http::Request& request) {
            const http::Route* route = router.find(request.method, request.path).route;
            INVARIANT(route != nullptr, "the OTLP routes are always registered");
            return route->handler(request);
        };
        parts_.fetch = [&shared](const http::Url& url, const http::FetchRequest& request,
                                 const http::Identity& caller) -> Result<http::FetchResponse> {
            const auto& rules = shared.config.notify;
            notify::Networks networks = TRY(notify::Networks::make(rules.allow_networks, rules.deny_networks));
            if (!http::may(caller, "server.manage")) networks.deny_unlisted_loopback();
            return notify::NetLine(shared.clock, networks, -1).fetch(url, request);
        };
    }

    void add_routes(http::Router& router) override {
        pixie::add_pxl_routes(router, parts_);
        pixie::add_vizier_methods(router, parts_);
        pixie::add_profile_route(router, parts_);
        pixie::add_recording_routes(router, parts_);
    }

  private:
    pixie::PxlParts parts_;
};

}  // namespace

// The catalog holds the API keys of the agent's own clients, and its scrape jobs.
Result<FrontDoorComponent*> open_agent(ComponentList& all,
                                       Shared& shared,
                                       http::Router& router,
                                       const SettledClock& clock) {
    TRY(all.open<KnownTimeComponent>(shared, clock));
    datapath::DataPath& data_path = TRY(all.open<DataPathComponent>(shared))->path();
    auto& wal = data_path.wal();
    auto& metrics = data_path.metrics();
    auto& traces = data_path.traces();
    auto& logs = data_path.logs();
    auto& catalog = *TRY(all.open<CatalogComponent>(shared, wal));
    TRY(all.open<AuditComponent>(shared, wal, catalog));
    auto& files = *TRY(all.open<ConfigFileComponent>(shared, catalog));
    auto& forwarding = *TRY(all.open<ForwardComponent>(shared, wal, metrics, files));

    TRY(all.open<BlobApiComponent>(shared, data_path.blobs(), traces));
    TRY(all.open<ReceiverComponent>(shared, data_path, ReceiverComponent::Part::all));
    TRY(all.open<MonascaComponent>(shared, wal, logs, metrics));
    auto& collectors = *TRY(all.open<CollectorComponent>(shared, metrics, &forwarding));
    auto& capture = *TRY(all.open<CaptureComponent>(shared, metrics, traces));
    if (shared.config.capture.enabled) TRY(all.open<AgentPxlComponent>(shared, router, catalog, capture));
    TRY(all.open<LogSourceComponent>(shared, wal, logs));
    TRY(all.open<ScrapeComponent>(shared, metrics, catalog, files));
    TRY(all.open<CheckComponent>(shared, metrics, CheckComponent::Looks::at_itself, nullptr));
    TRY(all.open<CheckComponent>(shared, metrics, CheckComponent::Looks::at_others, &files));

    auto& identity = *TRY(all.open<IdentityComponent>(shared, catalog));
    auto& front_door = *TRY(all.open<FrontDoorComponent>(shared, router, catalog, identity));
    TRY(all.open<SocketReceiverComponent>(shared, metrics, traces, logs));
    TRY(all.open<LogPortComponent>(shared, logs));
    auto& agent =
        *TRY(all.open<AgentComponent>(shared, wal, forwarding, capture, fragment_parts(shared, catalog, capture)));

    TRY(all.open<ConfigurationComponent>(shared));
    TRY(all.open<DiagnosticsComponent>(shared));
    TRY(all.open<AgentHealthComponent>(shared, all, agent));
    TRY(all.open<OwnPagesComponent>(shared, all, OwnPagesComponent::Uses{catalog, identity, collectors}));
    return &front_door;
}

}  // namespace belfry::app
