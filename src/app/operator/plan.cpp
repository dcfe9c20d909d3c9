#include "app/operator/plan.h"

#include <fmt/core.h>

#include <algorithm>
#include <span>

namespace belfry::reconcile {
namespace {

constexpr size_t NO_ORDINAL = SIZE_MAX;

Step wait_step(std::string reason, std::string message) {
    return {.reason = std::move(reason), .message = std::move(message)};
}

std::span<const Server> current_servers(const Observation& cluster) {
    return std::span(cluster.servers).first(cluster.replicas);
}

/// Why the first `count` servers, apart from one, are not all healthy. Empty if they are.
std::string first_problem(const Observation& cluster, size_t count, size_t except) {
    if (!cluster.quorum) return "the cluster has no leader";
    // One of an even number of servers never votes.
    const bool has_spare = cluster.replicas % 2 == 0 && cluster.quorum->voters + 1 == cluster.replicas;
    for (size_t ordinal = 0; ordinal < count; ++ordinal) {
        const Server& server = cluster.servers[ordinal];
        if (ordinal == except || server.healthy() || (has_spare && server.is_caught_up())) continue;
        return fmt::format("{} {}", server.name, server.running ? "has not caught up" : "is not running");
    }
    return cluster.quorum->topics_have_leader ? "" : "the topic log has no leader";
}

/// The same for all servers. It also detects voters without a pod, such as a member that is being replaced.
std::string cluster_problem(const Observation& cluster, size_t except) {
    std::string problem = first_problem(cluster, cluster.replicas, except);
    if (!problem.empty() || !cluster.quorum) return problem;
    const bool excused = except != NO_ORDINAL && cluster.servers[except].voter && !cluster.servers[except].reachable;
    return cluster.quorum->reachable_voters + (excused ? 1 : 0) < cluster.quorum->voters ? "a voter is unreachable"
                                                                                         : "";
}

/// The leader first hands over, which is faster than an election.
Step disrupt(const Observation& cluster, Step step) {
    const Server& server = cluster.servers[step.ordinal];
    if (!server.leader || cluster.replicas == 1) return step;
    step.action = Action::transfer_leadership;
    step.message = fmt::format("transferring leadership from {}", server.name);
    return step;
}

std::optional<Step> plan_volumes(const Observation& cluster) {
    const std::span<const Server> servers = current_servers(cluster);
    const auto healthy = static_cast<size_t>(std::ranges::count_if(servers, &Server::healthy));
    std::optional<Step> blocked;
    for (size_t ordinal = 0; ordinal < servers.size(); ++ordinal) {
        const Server& server = servers[ordinal];
        // Kubernetes keeps a deleted claim for as long as a scheduled pod uses it.
        const bool held = server.claim == Claim::deleting && server.scheduled;
        if (server.claim != Claim::lost && !held) continue;
        if (!cluster.quorum || 2 * (healthy - (server.healthy() ? 1 : 0)) <= cluster.quorum->voters) {
            blocked = wait_step(
                "QuorumAtRisk",
                fmt::format("the volume of {} is not replaced, because the other servers have no quorum", server.name));
            continue;
        }
        return disrupt(cluster, {held ? Action::delete_pod : Action::delete_claim, ordinal, "ReplacingVolume",
                                 fmt::format("replacing the volume of {}", server.name)});
    }
    return blocked;
}

std::optional<Step> plan_scale_up(const Observation& cluster) {
    if (cluster.desired_replicas <= cluster.replicas) return std::nullopt;
    for (size_t ordinal = cluster.replicas; cluster.quorum && ordinal < cluster.desired_replicas; ++ordinal)
        if (const Server& server = cluster.servers[ordinal]; server.claim != Claim::none && server.node == 0)
            return wait_step(
                "StaleVolume",
                fmt::format("a removed member cannot rejoin: delete the PersistentVolumeClaim data-{}", server.name));
    return Step{Action::scale, 0, "Scaling", fmt::format("scaling up to {} replicas", cluster.desired_replicas)};
}

std::optional<Step> plan_scale_down(const Observation& cluster) {
    const size_t desired = cluster.desired_replicas;
    size_t surplus = NO_ORDINAL;
    for (size_t ordinal = desired; ordinal < cluster.servers.size(); ++ordinal)
        if (cluster.servers[ordinal].node != 0) surplus = ordinal;
    if (surplus == NO_ORDINAL && cluster.replicas <= desired) return std::nullopt;
    if (desired == 1 && cluster.quorum && cluster.quorum->voters > 1)
        return wait_step("ScaleDownRejected", "a cluster cannot shrink below three voters: set replicas to 3");
    if (const std::string problem = first_problem(cluster, desired, NO_ORDINAL); !problem.empty())
        return wait_step("QuorumAtRisk", "the scale-down is paused: " + problem);
    if (surplus != NO_ORDINAL)
        return disrupt(cluster, {Action::remove_member, surplus, "Scaling",
                                 fmt::format("removing {} from the cluster", cluster.servers[surplus].name)});
    return Step{Action::scale, 0, "Scaling", fmt::format("scaling down to {} replicas", desired)};
}

std::optional<Step> plan_upgrade(const Observation& cluster) {
    const std::span<const Server> servers = current_servers(cluster);
    const auto restart = [&](size_t ordinal) {
        return Step{Action::delete_pod, ordinal, "Upgrading", fmt::format("restarting {}", servers[ordinal].name)};
    };
    std::vector<size_t> outdated;  // the highest ordinal first, the leader last
    for (size_t ordinal = servers.size(); ordinal-- > 0;)
        if (servers[ordinal].outdated) outdated.push_back(ordinal);
    if (outdated.empty()) return std::nullopt;
    std::stable_partition(outdated.begin(), outdated.end(), [&](size_t ordinal) { return !servers[ordinal].leader; });
    if (servers.size() == 1) return restart(0);

    // A server that is down costs no vote to restart. But it may recover by itself, so it keeps its revision while the
    // new one does not start elsewhere.
    const bool new_revision_is_down =
        std::ranges::any_of(servers, [](const Server& server) { return !server.outdated && !server.running; });
    if (!new_revision_is_down || std::ranges::none_of(servers, &Server::running))
        for (const size_t ordinal : outdated)
            if (!servers[ordinal].running) return restart(ordinal);

    for (const size_t ordinal : outdated)
        if (cluster_problem(cluster, ordinal).empty()) return disrupt(cluster, restart(ordinal));
    return wait_step("Upgrading", "the upgrade is paused: " + cluster_problem(cluster, outdated.front()));
}

}  // namespace

Step next_step(const Observation& cluster) {
    if (!cluster.revision_known) return wait_step("Waiting", "waiting for the StatefulSet controller");
    for (const Server& server : current_servers(cluster))
        if (server.terminating) return wait_step("Waiting", fmt::format("waiting for {} to terminate", server.name));
    // Each action is safe on its own, so a blocked task does not block the others.
    std::optional<Step> blocked;
    for (const auto task : {plan_volumes, plan_scale_up, plan_scale_down, plan_upgrade}) {
        std::optional<Step> step = task(cluster);
        if (step && step->action != Action::wait) return *step;
        if (!blocked) blocked = std::move(step);
    }
    if (blocked) return *blocked;
    if (std::string problem = cluster_problem(cluster, NO_ORDINAL); !problem.empty())
        return wait_step("Unhealthy", std::move(problem));
    return {Action::update_agents, 0, "UpToDate", "all servers are up to date and healthy"};
}

}  // namespace belfry::reconcile
