#include "app/components/nodes.h"

#include "app/components/cluster.h"
#include "app/leader_place.h"
#include "cluster/routes.h"

namespace belfry::app {
namespace {

constexpr int64_t TICK_MS = 500;
constexpr int64_t MONITOR_MS = 1'000;

static_assert(cluster::LeaderProxy::NOT_HERE == LeaderPlace::NOT_HERE);

}  // namespace

cluster::LocalServer NodesComponent::local_server() const {
    return {
        .data_path = uses_.data_path,
        .catalog = uses_.catalog.catalog(),
        .changes = uses_.catalog.changes(),
        .readiness = shared_.readiness,
        .start_ms = shared_.server.start_ms,
        .for_each_consumer =
            [this](const cluster::LocalServer::VisitConsumer& visit) {
                all_.for_each([&](Component& component) {
                    for (const TopicReader& reader : component.readers())
                        visit(reader.consumer, reader.answers_wait);
                });
            },
        .make_snapshot = [this] { return uses_.backups.snapshots().make_copy(); },
        .remove_snapshot = [this](const std::string& name) { return uses_.backups.snapshots().remove_copy(name); },
        .copy_alarm_windows = [this](const std::string& path) { return uses_.threshold.copy_windows(path); },
        .copy_read_marks = [this](const std::string& path) { return uses_.sources.copy_marks(path); },
        .is_tailing = [this] { return uses_.sources.reads(); },
        .start_tailing = [this] { uses_.sources.begin_reading(); },
        .holds_shards =
            [this](uint32_t node) { return shared_.shard_health && shared_.shard_health().holders.contains(node); }};
}

Status NodesComponent::open() {
    if (shared_.cluster == nullptr) return {};
    node_ = std::make_unique<cluster::Node>(node_context(shared_), local_server());
    threads_.emplace_back("cluster-nodes", TICK_MS, [this] { node_->tick_membership(); });
    return {};
}

Status NodesComponent::listen() {
    if (!node_) return {};
    threads_.emplace_back("cluster-monitor", MONITOR_MS, [this] { node_->tick_monitor(); });
    threads_.emplace_back("cluster-repair", TICK_MS, [this] { node_->tick_repair(); });
    return {};
}

void NodesComponent::start() {
    if (node_) node_->progress().wait_at_startup();
}

void NodesComponent::add_routes(http::Router& router) {
    cluster::add_node_routes(router, {.node = node_.get(),
                                      .readiness = shared_.readiness,
                                      .wal = uses_.data_path.wal(),
                                      .shards = shared_.shard_health});
}

void NodesComponent::add_status(api::StatusFacts& out) const {
    if (node_) node_->status().add_status(out);
}

http::Authenticator& NodesComponent::authenticator(api::Authenticator& inner) {
    if (!node_) return inner;
    // Only a sharded node reads and writes new data without a leader.
    const int64_t grace_ms = shared_.config.shards.is_enabled() ? shared_.config.shards.auth_grace_ms : 0;
    const auto catch_up = [this] { node_->progress().catch_up_if_following(); };
    if (grace_ms == 0) return authenticator_.emplace(inner, catch_up);
    return authenticator_.emplace(inner, catch_up, [this, &inner, grace_ms](const http::Request& request) {
        return inner.has_replicated_credential(request) && !node_->progress().was_caught_up_within(grace_ms);
    });
}

void NodesComponent::forward_to_leader(http::Router& router) {
    if (!node_) return;
    router.wrap_handlers([this](const http::Route& route) -> http::Handler {
        if (shared_.unproxied_routes.contains(&route)) return route.handler;
        const auto local = shared_.follower_handlers.find(route.pattern);
        if (local == shared_.follower_handlers.end()) return node_->proxy().wrap(route);
        return [this, &attempt = local->second, proxied = node_->proxy().wrap(route)](const http::Request& request) {
            std::optional<http::Response> response = shared_.leadership.leads_now() ? std::nullopt : attempt(request);
            return response ? *std::move(response) : proxied(request);
        };
    });
}

void NodesComponent::serve_forwarded(const http::Router& router) {
    if (node_) node_->proxy().serve_forwarded(router);
}

void NodesComponent::stop() {
    if (!node_) return;
    shared_.cluster->parts->stopping = true;
    threads_.clear();
    node_->stop();
}

}  // namespace belfry::app
