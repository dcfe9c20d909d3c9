#include "app/components/alarm_keeper.h"

#include "alarm/desk/health_checks.h"
#include "alarm/desk/ready_made.h"
#include "alarm/rules/live_metrics.h"
#include "base/log.h"
#include "cluster/membership/member_documents.h"
#include "cluster/startup.h"

namespace belfry::app {
namespace {

using alarm::Watches;

constexpr int64_t KEEPER_TICK_MS = 2'000;
constexpr int64_t METRIC_TURNS = 8;  // between two searches for tenants with new kinds of metrics
constexpr int64_t RECENT_MS = 120'000;

constexpr std::pair<std::string_view, Watches> WATCHED_RESOURCES[] = {{"agent", Watches::agents},
                                                                      {"monitor", Watches::monitors},
                                                                      {"monitor", Watches::checks},
                                                                      {"pxl_schedule", Watches::schedules}};
constexpr std::pair<std::string_view, Watches> WATCHED_METRICS[] = {
    {"node_load1|node_filesystem_avail_bytes|node_memory_MemAvailable_bytes", Watches::host},
    {"node_load1|up", Watches::anything},
    {"belfry_service_requests_total", Watches::services},
    {"kube_pod_info|kube_node_info", Watches::kubernetes},
    {"kafka_consumergroup_lag_sum", Watches::consumer_groups},
    {"probe_success|probe_ssl_earliest_cert_expiry|http_status|host_alive_status|https[.]cert_expire_days",
     Watches::checks}};

LogLimiter install_log;

alarm::LabelQuery label_query(QueryComponent& queries, const std::string& tenant) {
    return [&queries, tenant](const std::string& query) {
        std::vector<model::Labels> found;
        if (const auto result = queries.run_own(tenant, query); result.ok())
            for (const promql::ResultSeries& series : result->series)
                found.push_back(series.labels);
        return found;
    };
}

// After a failed query, the services look unrelated, and their alarms fire.
std::map<alarm::ServiceKey, alarm::TenantEvidence::Service> service_relations(QueryComponent& queries,
                                                                              const std::string& tenant) {
    std::map<alarm::ServiceKey, alarm::TenantEvidence::Service> out;
    const alarm::LabelQuery rows = label_query(queries, tenant);
    for (const model::Labels& row :
         rows("group by (client, client_service_namespace, client_environment, server, server_service_namespace, "
              "server_environment) (last_over_time(traces_service_graph_request_total[1d]))")) {
        const alarm::ServiceKey client = alarm::service_key(row.view(), "client");
        const alarm::ServiceKey server = alarm::service_key(row.view(), "server");
        if (client == server || client.environment != server.environment) continue;
        out[client].callees.insert(server);
        out[server].callers.insert(client);
    }
    for (const model::Labels& row : rows("group by (service, service_namespace, environment, host) "
                                         "(last_over_time(belfry_service_info{host!=\"\"}[1d]))"))
        out[alarm::service_key(row.view())].hosts.insert(alarm::host_of_target(row.get("host")));
    for (const model::Labels& row : rows("sum by (client, client_service_namespace, client_environment) "
                                         "(increase(traces_service_graph_request_failed_total[5m])) >= 5"))
        out[alarm::service_key(row.view(), "client")].has_failed_calls = true;
    return out;
}

}  // namespace

AlarmKeeperComponent::AlarmKeeperComponent(Shared& shared,
                                           CatalogComponent& catalog,
                                           AlarmComponent& alarms,
                                           QueryComponent& queries,
                                           NotifyComponent* notifications)
    : shared_(shared),
      catalog_(catalog),
      alarms_(alarms),
      queries_(queries),
      notifications_(notifications),
      agents_(catalog.catalog()),
      causes_(shared.clock, std::bind_front(&AlarmKeeperComponent::evidence_of, this)) {}

void AlarmKeeperComponent::ready() {
    tick(1);
    ticks_.emplace("alarm-keeper", KEEPER_TICK_MS, [this, turn = int64_t{0}]() mutable { tick(turn++); });
}

void AlarmKeeperComponent::tick(int64_t turn) {
    follow_retirements();
    retire_removed_members();
    if (!shared_.config.alarm_desk.ready_made) return;
    if (turn % METRIC_TURNS == 0) retire_deleted_nodes();
    for (const Status& step :
         {install_defaults(), follow_resources(), turn % METRIC_TURNS == 0 ? follow_metrics() : Status()})
        if (uint64_t more = 0; !step.ok() && install_log.allow(&more))
            log_warn("app", "cannot create the built-in alarms; retrying", {{"error", step.error().message}});
}

void AlarmKeeperComponent::follow_retirements() {
    const auto before = std::exchange(known_agents_, agents_.all());
    if (!before || before == known_agents_) return;
    std::set<std::pair<std::string, std::string>> names;
    for (const fleet::RegisteredAgent& agent : *known_agents_)
        names.emplace(agent.tenant, agent.facts.name);
    for (const fleet::RegisteredAgent& agent : *before)
        if (!names.contains({agent.tenant, agent.facts.name})) causes_.retire(agent.tenant, agent.facts.name);
}

void AlarmKeeperComponent::retire_removed_members() {
    if (shared_.cluster == nullptr) return;
    const std::vector<cluster::Member> before =
        std::exchange(known_members_, cluster::members_in(catalog_.catalog(), shared_.cluster->file.cluster));
    for (const cluster::Member& member : before)
        if (std::ranges::count(known_members_, member.name, &cluster::Member::name) == 0)
            causes_.retire(std::string(model::DEFAULT_TENANT), member.name);
}

// A node that was scaled down has not failed.
void AlarmKeeperComponent::retire_deleted_nodes() {
    for (const auto& [tenant, what] : installed_) {
        if (what != Watches::kubernetes) continue;
        const std::set<std::string> nodes = alarm::deleted_nodes(label_query(queries_, tenant));
        for (const std::string& node : nodes)
            causes_.retire(tenant, node);
        for (const auto agents = agents_.all(); const fleet::RegisteredAgent& agent : *agents) {
            if (agent.tenant != tenant || !agent.is_silent || !nodes.contains(agent.facts.name)) continue;
            const auto done = catalog_.changes().remove_document(
                fleet::RegisteredAgent::KIND, fleet::agent_document_id(tenant, agent.facts.id), tenant, "belfry");
            if (!done.ok())
                log_warn("app", "cannot retire the agent of a deleted node; retrying",
                         {{"node", agent.facts.name}, {"error", done.error().message}});
        }
    }
}

Status AlarmKeeperComponent::install_defaults() {
    if (has_defaults_) return {};
    const auto wanted = [this](Watches what) {
        switch (what) {
            case Watches::belfry: return shared_.config.self.enabled;
            case Watches::shards: return shared_.config.shards.is_enabled();
            case Watches::cluster: return shared_.cluster != nullptr;
            case Watches::services:
            case Watches::kubernetes:
            case Watches::agents:
            case Watches::monitors:
            case Watches::schedules: return false;
            default: return true;
        }
    };
    TRY(alarm::upgrade_ready_made(alarms_.definitions(), catalog_.catalog()));
    TRY(alarm::make_ready_made(alarms_.definitions(), catalog_.catalog(), catalog_.changes(), wanted));
    for (const auto& watched : WATCHED_METRICS)
        if (wanted(watched.second)) installed_.emplace(model::DEFAULT_TENANT, watched.second);
    has_defaults_ = true;
    return {};
}

Status AlarmKeeperComponent::install(const std::string& tenant, Watches what) {
    if (installed_.contains({tenant, what})) return {};
    TRY(alarm::make_ready_made_in(tenant, what, alarms_.definitions(), catalog_.catalog(), catalog_.changes()));
    installed_.emplace(tenant, what);
    return {};
}

Status AlarmKeeperComponent::follow_resources() {
    const auto snapshot = catalog_.catalog().snapshot();
    for (const auto& [kind, what] : WATCHED_RESOURCES) {
        const auto documents = snapshot->documents(kind);
        for (const auto& entry : *documents)
            TRY(install(entry.second->tenant, what));
    }
    for (const std::string& tenant : shared_.live_metrics->tenants(alarm::HEALTH_METRIC))
        TRY(install(tenant, Watches::tenant_health));
    return {};
}

// A failed query is repeated in the next round; its cause has a health check.
Status AlarmKeeperComponent::follow_metrics() {
    const int64_t now_ms = shared_.clock.now_ms();
    query::Context context(std::string(model::DEFAULT_TENANT), queries_.own_limits(), shared_.clock);
    auto tenants = queries_.source().tenants(context, {now_ms - RECENT_MS, now_ms});
    if (!tenants.ok()) return {};
    tenants->emplace_back(model::DEFAULT_TENANT);  // it has no tenant label, so it is not listed
    Status out;
    for (const std::string& tenant : *tenants)
        for (const auto& [names, what] : WATCHED_METRICS) {
            if (installed_.contains({tenant, what})) continue;
            const auto found = queries_.run_own(tenant, fmt::format("count({{__name__=~\"{}\"}})", names));
            if (!found.ok() || found->series.empty()) continue;
            if (Status done = install(tenant, what); !done.ok()) out = std::move(done);
        }
    return out;
}

alarm::TenantEvidence AlarmKeeperComponent::evidence_of(const std::string& tenant) const {
    alarm::TenantEvidence out{.definitions = alarms_.definitions().list(tenant),
                              .alarms = alarms_.store().alarms(tenant)};
    out.services = [this, tenant] { return service_relations(queries_, tenant); };
    out.kubernetes = [this, tenant] { return alarm::collect_kubernetes_evidence(label_query(queries_, tenant)); };
    out.has_receivers_of = [this](const model::Alarm& cause, const model::Alarm& effect) {
        return notifications_ == nullptr || notifications_->engine().has_receivers_of(cause, effect);
    };
    out.notifies_receivers_of = [this](const model::Alarm& cause, const model::Alarm& effect) {
        return notifications_ != nullptr && notifications_->engine().notifies_receivers_of(cause, effect);
    };
    for (const auto agents = agents_.all(); const fleet::RegisteredAgent& agent : *agents)
        if (agent.tenant == tenant) out.agents.push_back({agent.facts.name, agent.address, agent.is_silent});
    if (const auto hosts = queries_.run_own(tenant, "max by (instance) (timestamp(node_load1))"); hosts.ok()) {
        out.last_sample_ms.emplace();
        for (const promql::ResultSeries& series : hosts->series)
            out.last_sample_ms->emplace(series.labels.get("instance"),
                                        static_cast<int64_t>(series.samples.values.back() * 1000));
    }
    for (const ingest::ReceiverSnapshot& endpoint : shared_.receivers.snapshot())
        for (const ingest::RefusalSnapshot& rejection : endpoint.refusals) {
            if (rejection.total == 0 || shared_.clock.now_ms() - rejection.last_ms > RECENT_MS) continue;
            out.rejects_writes |= rejection.reason == "overloaded" || rejection.reason == "unavailable";
            out.rejected_series += rejection.sample;
        }
    return out;
}

void AlarmKeeperComponent::every_minute() {
    if (const Result<size_t> removed = alarms_.desk().remove_orphans(); !removed.ok())
        log_warn("app", "cannot remove the alarms of deleted definitions; will retry",
                 {{"error", removed.error().message}});
}

}  // namespace belfry::app
