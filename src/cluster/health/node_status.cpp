#include "cluster/health/node_status.h"

#include "base/build_info.h"
#include "base/log.h"
#include "base/version.h"
#include "cluster/health/node_health.h"
#include "cluster/membership/member_documents.h"
#include "cluster/membership/topic_members.h"
#include "cluster/shared_settings.h"

namespace belfry::cluster {
namespace {

constexpr int64_t FACTS_MS = 1'000;
constexpr uint32_t SHARDED_TICKS_PER_POLL = 5;  // every node polls every other, which adds up in a large cluster

}  // namespace

NodeStatus::NodeStatus(const NodeContext& context,
                       const LocalServer& server,
                       ReplicaProgress& progress,
                       SnapshotServer& snapshots,
                       std::function<Status()> save_settings)
    : context_(context),
      server_(server),
      snapshots_(snapshots),
      monitor_({.clock = context.clock,
                .raft = context.wal(),
                .settings = hash_of_shared_keys(context.config),
                .find_damage = [&snapshots] { return snapshots.find_damage(); },
                .check_caught_up = [&server, &progress] { return server.is_ready() && progress.catch_up(); },
                .poll = [this] { return poll(); },
                .save_configured_settings = std::move(save_settings),
                .restart = [&context] { context.node.parts->restart(); },
                .ticks_per_poll = context.config.shards.is_enabled() ? SHARDED_TICKS_PER_POLL : 1}) {
    RpcServer& rpc = context.links().rpc_server();
    rpc.set_handler(Call::leader, [this](NodeId, const std::string&) -> Result<std::string> {
        return std::to_string(context_.wal().leadership().leader);
    });
    rpc.set_handler(Call::status, [this](NodeId, const std::string&) -> Result<std::string> {
        if (is_leaving_ || context_.node.parts->restarting)
            return make_error(Code::unavailable, "node {} is restarting", context_.self());
        return encode_facts(own_facts());
    });
}

void NodeStatus::leave_for_resync(const std::function<void()>& leave) {
    is_leaving_ = true;
    if (may_resync(poll())) leave();
    is_leaving_ = false;
}

bool NodeStatus::is_disk_full() const {
    return server_.data_path.wal().snapshot().disk_guard == queue::DiskGuard::full;
}

void NodeStatus::watch_topics() {
    if (context_.topics().leadership().leader != 0) topics_led_ms_ = context_.clock.monotonic_ms();
    topics_have_leader_.set(topics_have_leader() ? 1 : 0);
}

bool NodeStatus::topics_have_leader() const {
    return context_.topics().leadership().leader != 0 || context_.clock.monotonic_ms() - topics_led_ms_ < LAGGING_MS;
}

NodeFacts NodeStatus::own_facts() const {
    const Result<DiskSpace> disk = context_.files.space(context_.data.path());
    NodeHealth health = monitor_.own_health();
    health.copying = snapshots_.readers();
    health.clock_ms = context_.clock.now_ms();
    return {.version = std::string(VERSION),
            .commit = std::string(build_commit()),
            .log_end = context_.wal().high_watermark(),
            .disk_free_bytes = disk.ok() ? disk->free_bytes : 0,
            .disk_total_bytes = disk.ok() ? disk->total_bytes : 0,
            .disk_full = is_disk_full(),
            .start_ms = server_.start_ms,
            .health = std::move(health)};
}

ClusterFacts NodeStatus::poll() const {
    const ClusterNode& node = context_.node;
    ClusterFacts out{.cluster = node.file.cluster,
                     .self = context_.self(),
                     .leadership = context_.wal().leadership(),
                     .members = members_in(server_.catalog, node.file.cluster),
                     .in_log = members_of_both(context_.wal().members(), context_.topics().members()),
                     .links = context_.links().states(),
                     .configured_settings = node.configured_settings_hash,
                     .topics_have_leader = topics_have_leader()};
    out.facts[out.self] = own_facts();
    out.clock_ahead_ms[out.self] = 0;
    for (const LinkState& link : out.links) {
        if (!link.open) continue;
        const int64_t asked_ms = context_.clock.now_ms();
        const auto answer = context_.links().call(link.node, Call::status, "", FACTS_MS, &node.parts->stopping);
        if (!answer.ok()) continue;
        const auto known = decode_facts(*answer);
        if (!known.ok()) continue;
        out.facts[link.node] = *known;
        out.clock_ahead_ms[link.node] = link.clock_ahead_ms;
        if (!known->health) continue;
        // A timestamp within the round trip is no evidence of skew.
        const int64_t clock_ms = known->health->clock_ms;
        out.clock_ahead_ms[link.node] =
            clock_ms - std::clamp(clock_ms, asked_ms, std::max(asked_ms, context_.clock.now_ms()));
    }
    return out;
}

std::string NodeStatus::why_not_writable() const {
    const LeaderState now = context_.wal().leadership();
    if (now.open && is_disk_full()) return "the disk is full";
    if (now.leader == 0) return "the cluster has no leader";
    if (!monitor_.own_health().caught_up) return "this node has not caught up with the leader";
    const ClusterFacts polled = monitor_.cluster();
    const auto leader = polled.facts.find(now.leader);
    return leader != polled.facts.end() && leader->second.disk_full ? "the leader's disk is full" : "";
}

void NodeStatus::add_status(api::StatusFacts& out) const {
    api::ClusterHealth health = health_of({.self = context_.self(),
                                           .leadership = context_.wal().leadership(),
                                           .members = members_in(server_.catalog, context_.node.file.cluster),
                                           .links = context_.links().states()});
    const ClusterFacts polled = monitor_.cluster();
    for (const Member& member : polled.members)
        for (const NodeProblem& problem : problems_of(polled, member.node))
            health.problems.push_back(fmt::format("Node {} ({}) {}.", member.node, member.name, problem.text));
    if (health.has_leader && !topics_have_leader())
        out.problems.push_back(
            {true, "The topic log has no leader: topics reject producers and consumers.", model::HealthCheck::topics});
    out.cluster = std::move(health);
}

// This asks the Raft log, because the leader's components cannot start on a full disk either.
void NodeStatus::step_down_if_disk_is_full() const {
    if (!context_.wal().leads() || !is_disk_full()) return;
    const NodeId next = node_with_room(poll());
    if (next == 0 || !context_.wal().move_leadership(next).ok()) return;
    log_warn("cluster", "the disk is full; transferring leadership", {{"node", next}});
}

}  // namespace belfry::cluster
