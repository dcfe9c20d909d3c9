#include "app/components/all.h"

#include "alarm/rules/data_gaps.h"
#include "alarm/rules/live_metrics.h"
#include "app/components/agent.h"
#include "app/components/agent_list.h"
#include "app/components/alarm_keeper.h"
#include "app/components/alarm_pages.h"
#include "app/components/alarm_topic.h"
#include "app/components/audit.h"
#include "app/components/backups.h"
#include "app/components/blob_api.h"
#include "app/components/checks.h"
#include "app/components/cluster.h"
#include "app/components/config_files.h"
#include "app/components/configuration.h"
#include "app/components/data_path.h"
#include "app/components/demo.h"
#include "app/components/demo_topic.h"
#include "app/components/diagnostics.h"
#include "app/components/entities.h"
#include "app/components/events.h"
#include "app/components/fleet.h"
#include "app/components/forwarding.h"
#include "app/components/health.h"
#include "app/components/incidents.h"
#include "app/components/insights.h"
#include "app/components/integrity.h"
#include "app/components/kafka.h"
#include "app/components/known_time.h"
#include "app/components/kubernetes.h"
#include "app/components/kubernetes_dashboards.h"
#include "app/components/leader_tasks.h"
#include "app/components/log_ports.h"
#include "app/components/log_sources.h"
#include "app/components/monasca.h"
#include "app/components/nodes.h"
#include "app/components/own_pages.h"
#include "app/components/pxl.h"
#include "app/components/receivers.h"
#include "app/components/resource_api.h"
#include "app/components/resource_directory.h"
#include "app/components/retention.h"
#include "app/components/shard_backups.h"
#include "app/components/shards.h"
#include "app/components/slos.h"
#include "app/components/socket_receivers.h"
#include "app/components/topic_journal.h"
#include "app/components/trace_apis.h"
#include "app/components/transforms.h"
#include "app/components/uptime.h"
#include "events/recent_changes.h"

namespace belfry::app {

// Each component uses only those above it and is stopped before them: first the WAL and the stores that are built from
// it, then engines, APIs, and last the ports. What is opened `at_leader` must run once in a cluster; what all nodes run may use it
// by its routes only.
Result<FrontDoorComponent*> open_all(ComponentList& all,
                                     Shared& shared,
                                     http::Router& router,
                                     const SettledClock& clock) {
    shared.live_metrics = std::make_shared<alarm::LiveMetrics>(shared.clock);
    shared.recent_changes = std::make_shared<events::RecentChanges>();
    if (shared.config.forward.only) return open_agent(all, shared, router, clock);
    // An agent's server detects the events in what it forwards.
    if (shared.config.events.detect && !shared.config.agent.managed)
        shared.event_collector = std::make_shared<events::Collector>(shared.clock);
    TRY(all.open<KnownTimeComponent>(shared, clock));
    TRY(all.open<ClusterComponent>(shared));
    RetentionComponent::suspend_expiry(shared);
    datapath::DataPath& data_path = TRY(all.open<DataPathComponent>(shared))->path();
    auto& wal = data_path.wal();
    auto& metrics = data_path.metrics();
    auto& traces = data_path.traces();
    auto& logs = data_path.logs();
    auto& blobs = data_path.blobs();
    auto& topics = *TRY(all.open<TopicJournalComponent>(shared));
    auto& catalog = *TRY(all.open<CatalogComponent>(shared, wal));
    TRY(all.open<AuditComponent>(shared, wal, catalog));
    TRY(all.open<RetentionComponent>(shared, data_path, catalog));
    TRY(all.open<EventCollectorComponent>(shared));
    auto& shards = *TRY(all.open<ShardComponent>(shared, data_path, catalog));
    if (!shared.data_gaps) shared.data_gaps = std::make_shared<alarm::DataGaps>(shared.clock, [] { return false; });
    TRY(all.open<BlobApiComponent>(shared, blobs, traces));
    auto& alarms = *TRY(all.open<AlarmComponent>(shared, wal, catalog));

    auto& files = *TRY(all.open_at_leader<ConfigFileComponent>(shared, catalog));

    // engines that read the WAL, and notifications
    auto& threshold = *TRY(all.open<ThresholdComponent>(shared, wal, metrics, catalog, alarms));
    auto& notified = *TRY(all.open<NotifyStoreComponent>(shared, wal));
    auto& notifications = *TRY(all.open_at_leader<NotifyComponent>(shared, wal, catalog, alarms, notified));
    ForwardComponent::remember_destinations(shared);
    auto& forwarding = *TRY(all.open_at_leader<ForwardComponent>(shared, wal, metrics, files));

    // queries, and engines that run them periodically
    auto& queries = *TRY(all.open<QueryComponent>(shared, metrics, logs, catalog, &all));
    TRY(all.open<LeaderTaskComponent>(shared, metrics, queries));
    auto& entities = *TRY(all.open<EntityComponent>(shared, queries, traces, catalog));
    auto& insights = *TRY(all.open<InsightComponent>(shared, queries, traces, entities));
    auto& event_log =
        *TRY(all.open_at_leader<EventComponent>(shared, EventComponent::Uses{data_path, catalog, queries, entities}));
    auto& keeper = *TRY(all.open_at_leader<AlarmKeeperComponent>(shared, catalog, alarms, queries, &notifications));
    auto& schedule = *TRY(all.open_at_leader<AlarmScheduleComponent>(shared, alarms));
    auto& rules = *TRY(
        all.open_at_leader<RuleComponent>(shared, metrics, catalog, queries, notifications, schedule, keeper, &files));
    auto& anomalies = *TRY(all.open_at_leader<AnomalyComponent>(shared, metrics, catalog, queries, traces, schedule));
    auto& query_alarms = *TRY(all.open_at_leader<QueryAlarmComponent>(shared, catalog, queries, traces, notifications,
                                                                      schedule, keeper, rules, anomalies));
    TRY(all.open_at_leader<TransformComponent>(shared,
                                               TransformComponent::Uses{metrics, catalog, queries, files, shards}));

    // receivers on the HTTP port, and what Belfry collects itself
    using Receivers = ReceiverComponent::Part;
    const bool is_sharded = shared.config.shards.is_enabled();
    if (is_sharded) TRY(all.open<ReceiverComponent>(shared, data_path, Receivers::stateless));
    TRY(all.open_at_leader<ReceiverComponent>(shared, data_path, is_sharded ? Receivers::stateful : Receivers::all));
    auto& collectors = *TRY(all.open<CollectorComponent>(shared, metrics, &forwarding));
    auto& capture = *TRY(all.open<CaptureComponent>(shared, metrics, traces));
    auto& sources = *TRY(all.open<LogSourceComponent>(shared, wal, logs));
    auto& scraping = *TRY(all.open_at_leader<ScrapeComponent>(shared, metrics, catalog, files));
    TRY(all.open_at_leader<KubernetesComponent>(shared, KubernetesComponent::Uses{data_path, queries, event_log}));
    TRY(all.open<CheckComponent>(shared, metrics, CheckComponent::Looks::at_itself, nullptr));
    TRY(all.open_at_leader<CheckComponent>(shared, metrics, CheckComponent::Looks::at_others, &files));
    TRY(all.open_at_leader<DemoComponent>(
        shared, DemoComponent::Uses{metrics, traces, blobs, logs, catalog, alarms, notifications, scraping, rules,
                                    query_alarms, anomalies}));

    // APIs and pages
    TRY(all.open<SloComponent>(shared, queries, catalog));
    TRY(all.open<TraceApiComponent>(shared, traces, logs, queries, catalog));
    auto& pxl = *TRY(all.open<PxlComponent>(
        shared, router, PxlComponent::Uses{capture, metrics, logs, traces, queries, catalog, alarms}));
    TRY(all.open<MonascaComponent>(shared, MonascaComponent::Uses{wal, logs, metrics, catalog, alarms, queries}));
    const auto alarm_engines = [&] {
        return AlarmPagesComponent::Uses{catalog,      alarms,        threshold, queries, rules,
                                         query_alarms, notifications, traces,    entities};
    };
    TRY(all.open_at_leader<AlarmPagesComponent>(shared, alarm_engines()));
    TRY(all.open_at_leader<IncidentComponent>(shared, alarm_engines(), event_log, insights.analyzer()));
    auto& backups = *TRY(all.open<BackupComponent>(shared, all, metrics, queries.source()));
    TRY(all.open<ShardBackupComponent>(shared, shards, backups.snapshots()));
    auto& identity = *TRY(all.open<IdentityComponent>(shared, catalog));
    auto& nodes = *TRY(
        all.open<NodesComponent>(shared, all, NodesComponent::Uses{data_path, catalog, backups, threshold, sources}));

    // ports
    auto& front_door = *TRY(all.open<FrontDoorComponent>(shared, router, catalog, identity, nodes));
    TRY(all.open<SocketReceiverComponent>(shared, metrics, traces, logs));
    auto& kafka = *TRY(all.open<KafkaComponent>(shared, KafkaComponent::Uses{wal, topics, metrics, catalog, identity}));
    TRY(all.open_at_leader<AlarmTopicComponent>(shared, wal, kafka));
    TRY(all.open_at_leader<DemoTopicComponent>(shared, metrics, catalog, kafka));
    TRY(all.open<LogPortComponent>(shared, logs));

    // the fleet: this server's agents, and this server as an agent
    auto& agents =
        *TRY(all.open_at_leader<FleetComponent>(shared, FleetComponent::Uses{metrics, catalog, alarms, pxl, identity}));
    TRY(all.open_at_leader<UptimeComponent>(shared, UptimeComponent::Uses{metrics, logs, catalog, agents.registry()}));
    TRY(all.open_at_leader<AgentComponent>(shared, AgentComponent::Uses{wal, forwarding, capture, pxl}));

    TRY(all.open_at_leader<ResourceApiComponent>(catalog));

    // the status page and housekeeping of all
    TRY(all.open_at_leader<ResourceDirectoryComponent>(shared, catalog));
    TRY(all.open_at_leader<KubernetesDashboardComponent>(shared, catalog));
    TRY(all.open<ConfigurationComponent>(shared));
    TRY(all.open<IntegrityComponent>(shared));
    TRY(all.open<DiagnosticsComponent>(shared));
    TRY(all.open<HealthComponent>(shared, all, HealthComponent::Uses{catalog, alarms, queries}));
    TRY(all.open<OwnPagesComponent>(shared, all, OwnPagesComponent::Uses{catalog, identity, collectors}));
    return &front_door;
}

}  // namespace belfry::app
