#pragma once

#include "api/belfry/status_sources.h"
#include "app/data_dir.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/result.h"
#include "config/config.h"
#include "http/health.h"
#include "http/router.h"
#include "ingest/receiver_stats.h"
#include "raft/leadership.h"

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace belfry::alarm {
class DataGaps;
class LiveMetrics;
}  // namespace belfry::alarm

namespace belfry::audit {
class Log;
}

namespace belfry::consumer {
class TopicConsumer;
}

namespace belfry::cluster {
struct ClusterNode;
struct ShardHealth;
}  // namespace belfry::cluster

namespace belfry::events {
class Collector;
class RecentChanges;
}  // namespace belfry::events

namespace belfry::forward {
struct Destinations;
}

namespace belfry::ingest::kubernetes {
class NodePods;
}

namespace belfry::shard {
class LeaderTasks;
class ShardedMetrics;
}  // namespace belfry::shard

namespace belfry::app {

/// What all components may use; outlives them.
struct Shared {
    const config::Config& config;
    const DataDir& data;
    FileSystem& files;
    Clock& clock;
    const http::Readiness& readiness;               // whether requests are answered yet
    ingest::Receivers& receivers;                   // count what each receiver has accepted and refused
    api::ServerFacts& server;                       // its addresses are known once the front door listens
    cluster::Leadership& leadership;                // whether this node leads its cluster; alone it always does
    const cluster::ClusterNode* cluster = nullptr;  // null: this server is alone
    std::shared_ptr<ingest::kubernetes::NodePods> node_pods;  // see `node_pod_source`
    const shard::ShardedMetrics* sharded_metrics = nullptr;   // null without shards
    std::function<cluster::ShardHealth()> shard_health;       // empty without shards
    std::shared_ptr<alarm::DataGaps> data_gaps;
    std::function<bool(std::string_view metric, bool is_merged)> is_metric_incomplete;  // empty without shards
    std::function<bool(std::string_view tenant)> is_merge_behind;                       // likewise
    std::shared_ptr<const forward::Destinations> startup_destinations;  // null unless forward.file was valid then
    std::set<const http::Route*> unproxied_routes;  // write routes that any node of a cluster serves
    std::shared_ptr<alarm::LiveMetrics> live_metrics;
    std::string config_file;  // the TOML file; empty without one
    std::shared_ptr<events::RecentChanges> recent_changes;
    std::shared_ptr<events::Collector> event_collector;  // null if this process detects no events
    audit::Log* audit_log = nullptr;                     // null for the components above the audit log
    shard::LeaderTasks* leader_tasks = nullptr;          // null unless this is a node of a sharded cluster
    /// By route pattern: what a follower tries before it proxies a write. Nothing: the request needs the leader.
    std::map<std::string, std::function<std::optional<http::Response>(const http::Request&)>> follower_handlers;
};

/// A consumer of a topic, for the replay, for snapshots and for the status page.
struct TopicReader {
    consumer::TopicConsumer& consumer;
    /// Nothing is answered until it has applied what was accepted before the last stop.
    bool answers_wait = true;
};

/// What a component copies for a snapshot, and to where.
struct SnapshotRequest {
    std::string directory;
    bool with_head = true;  // also what is not yet in files
};

/// One part of the server: a store, an engine, a protocol, an API. It is opened by its row in components/all.cpp, where
/// its constructor gets `Shared` and the components that it uses. The functions below are called for all components in the
/// order of that list, `reload`, `copy_to`, `follow` and `stop` from the last to the first. `start`, `ready`, `lead` and `follow`
/// run on a thread of their own, `every_second` and `every_minute` on another; the others on the main thread unless their
/// comment says otherwise.
class Component {
  public:
    Component() = default;
    virtual ~Component() = default;
    Component(const Component&) = delete;
    Component& operator=(const Component&) = delete;

    /// Files, threads, consumers. An error ends the start of the server. The components above are open.
    [[nodiscard]] virtual Status open() { return {}; }
    virtual void add_routes(http::Router& /*router*/) {}
    /// All components are open and all routes are added. Opens own ports and begins work that needs no complete stores.
    /// An error ends the start; a port that is in use is no error but listed by `not_open`.
    [[nodiscard]] virtual Status listen() { return {}; }
    /// The stores have applied what was accepted before the last stop; requests wait until all components have started.
    virtual void start() {}
    /// Requests are answered. For work that they need not wait for.
    virtual void ready() {}

    /// This node leads from now on, as those above do already; on a single node right after `start`. For components that
    /// all nodes run. What only the leader runs is made for each leadership (`ComponentList::open_at_leader`).
    virtual void lead() {}
    /// It does not lead any more, or never did.
    virtual void follow() {}

    /// Its consumers; they run from `open` to `stop`.
    [[nodiscard]] virtual std::vector<TopicReader> readers() { return {}; }
    /// Its rows of the status page. Any thread.
    virtual void add_status(api::StatusFacts& /*out*/) const {}
    /// Ports that could not be opened: a line each, with the reason and the key that changes it.
    [[nodiscard]] virtual std::vector<std::string> not_open() const { return {}; }
    /// Reads its files of configuration again. Any thread.
    [[nodiscard]] virtual Status reload() { return {}; }
    /// Housekeeping, from `ready` on.
    virtual void every_second() {}
    virtual void every_minute() {}

    /// Writes its files of a snapshot. Any thread.
    [[nodiscard]] virtual Status copy_to(const SnapshotRequest& /*request*/) { return {}; }
    /// For a store that says up to which record others were evaluated: its copy must not be newer than theirs.
    [[nodiscard]] virtual bool is_copied_first() const { return false; }

    /// Accepts nothing more, stores what it has, closes its files. The components above still run, those below have
    /// stopped. Also called when it was never started.
    virtual void stop() {}
};

}  // namespace belfry::app
