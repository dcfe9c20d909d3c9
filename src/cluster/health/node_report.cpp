#include "cluster/health/node_report.h"

#include "base/json.h"
#include "cluster/health/node_health.h"

namespace belfry::cluster {
namespace {

template <typename Items>
auto find_node(const Items& items, NodeId node) {
    const auto found = std::find_if(items.begin(), items.end(), [&](const auto& one) { return one.node == node; });
    return found == items.end() ? nullptr : &*found;
}

/// In words of the command and the page: what happens when this node is lost now.
std::string_view loss_of(const ClusterFacts& cluster, const RaftMember* member, size_t voters) {
    if (member == nullptr) return "no impact: this node has not replicated the data yet";
    const std::string_view of_shards = cluster.shards && cluster.shards->has_standbys
                                           ? "no impact: standbys serve its shards"
                                           : "queries fail until its shards have moved";
    if (!member->votes) return cluster.shards ? of_shards : "no impact: the other nodes have the same data";
    if (voters == 1) return "the cluster stops: no other node can take over yet";
    if (!cluster.facts.contains(member->node)) return "already down";
    const auto can_store_writes = [&](const RaftMember& other) {
        const auto facts = cluster.facts.find(other.node);
        if (!other.votes || other.node == member->node || facts == cluster.facts.end()) return false;
        const std::optional<NodeHealth>& health = facts->second.health;
        return !facts->second.disk_full && (!health || health->behind_ms < LAGGING_MS);
    };
    if (2 * static_cast<size_t>(std::ranges::count_if(cluster.in_log, can_store_writes)) <= voters)
        return "writes stop until quorum is restored";
    return cluster.shards ? of_shards : "no impact: the other nodes keep quorum";
}

void write_link(JsonWriter& out, const LinkState* link) {
    out.key("link");
    if (link == nullptr) {
        out.null();
        return;
    }
    out.begin_object().field("open", link->open).field("error", link->error);
    out.field("round_trip_ms", link->round_trip_ms).field("clock_ahead_ms", link->clock_ahead_ms).end_object();
}

void write_facts(JsonWriter& out, const NodeFacts& facts) {
    out.field("version", facts.version).field("log_end", facts.log_end).field("start_ms", facts.start_ms);
    out.field("disk_free_bytes", facts.disk_free_bytes).field("disk_total_bytes", facts.disk_total_bytes);
    out.field("disk_full", facts.disk_full).field("commit", facts.commit);
}

void write_health(JsonWriter& out, const NodeHealth& health) {
    out.begin_object().field("clock_ms", health.clock_ms).field("caught_up", health.caught_up);
    out.field("behind_ms", health.behind_ms).field("settings", health.settings).key("damaged").begin_array();
    for (const std::string& part : health.damaged)
        out.string(part);
    out.end_array().key("copying").begin_array();
    for (const NodeId node : health.copying)
        out.unsigned_integer(node);
    out.end_array().end_object();
}

std::optional<NodeHealth> read_health(const JsonView& json) {
    if (!json.is_object()) return std::nullopt;
    NodeHealth out{.clock_ms = json.int_or("clock_ms", 0),
                   .caught_up = json.bool_or("caught_up", false),
                   .behind_ms = json.int_or("behind_ms", 0),
                   .settings = json.string_or("settings", "")};
    const JsonView damaged = json.get("damaged");
    for (size_t i = 0; i < damaged.size(); ++i)
        out.damaged.push_back(damaged.at(i).as_string().value_or(""));
    const JsonView copying = json.get("copying");
    for (size_t i = 0; i < copying.size(); ++i)
        out.copying.push_back(static_cast<NodeId>(copying.at(i).as_int().value_or(0)));
    return out;
}

}  // namespace

std::string encode_facts(const NodeFacts& facts) {
    JsonWriter out;
    out.begin_object();
    write_facts(out, facts);
    if (facts.health) write_health(out.key("health"), *facts.health);
    out.end_object();
    return out.take();
}

Result<NodeFacts> decode_facts(std::string_view json) {
    const JsonView facts = TRY(JsonView::parse(json));
    const auto count = [&](std::string_view name) {
        return static_cast<uint64_t>(std::max<int64_t>(0, facts.int_or(name, 0)));
    };
    return NodeFacts{.version = facts.string_or("version", ""),
                     .commit = facts.string_or("commit", ""),
                     .log_end = count("log_end"),
                     .disk_free_bytes = count("disk_free_bytes"),
                     .disk_total_bytes = count("disk_total_bytes"),
                     .disk_full = facts.bool_or("disk_full", false),
                     .start_ms = facts.int_or("start_ms", 0),
                     .health = read_health(facts.get("health"))};
}

NodeId node_with_room(const ClusterFacts& cluster) {
    NodeId out = 0;
    uint64_t most_bytes = 0;
    for (const auto& [node, facts] : cluster.facts) {
        const RaftMember* member = find_node(cluster.in_log, node);
        if (node == cluster.self || member == nullptr || !member->votes) continue;
        if (facts.disk_full || facts.disk_free_bytes <= most_bytes) continue;
        out = node;
        most_bytes = facts.disk_free_bytes;
    }
    return out;
}

api::ClusterHealth health_of(const ClusterFacts& cluster) {
    // A non-voting node never starts an election, so it keeps naming a leader that is gone.
    const LinkState* to_leader = find_node(cluster.links, cluster.leadership.leader);
    api::ClusterHealth out;
    out.has_leader = cluster.leadership.leader == cluster.self || (to_leader != nullptr && to_leader->open);
    for (const LinkState& link : cluster.links) {
        if (link.open) continue;
        const Member* member = find_node(cluster.members, link.node);
        out.unreachable.push_back(
            fmt::format("node {} ({})", link.node, member != nullptr ? member->name : link.address.to_string()));
    }
    return out;
}

std::string report_nodes(const std::optional<ClusterFacts>& cluster) {
    JsonWriter out;
    out.begin_object();
    if (!cluster) {
        out.key("cluster").null().key("nodes").begin_array().end_array().end_object();
        return out.take();
    }
    const ClusterFacts& all = *cluster;
    if (all.shards) out.field("unavailable_shards", all.shards->unavailable);
    size_t voters = 0;
    size_t voters_there = 0;
    uint64_t end = 0;
    for (const RaftMember& member : all.in_log) {
        voters += member.votes ? 1 : 0;
        voters_there += member.votes && all.facts.contains(member.node) ? 1 : 0;
    }
    for (const auto& [node, facts] : all.facts)
        end = std::max(end, facts.log_end);
    out.field("cluster", all.cluster).field("self", all.self);
    out.field("leader", all.leadership.leader).field("term", all.leadership.term);
    if (!all.topics_have_leader) out.field("topics_have_leader", false);
    out.field("voters", voters).field("voters_there", voters_there);
    out.key("nodes").begin_array();
    for (const Member& member : all.members) {
        const RaftMember* in_log = find_node(all.in_log, member.node);
        const auto facts = all.facts.find(member.node);
        const bool is_there = facts != all.facts.end();
        const std::string_view role = member.node == all.leadership.leader ? "leader"
                                      : in_log == nullptr                  ? "joining"
                                      : in_log->votes                      ? "follower"
                                                                           : "learner";
        out.begin_object().field("node", member.node).field("name", member.name).field("address", member.address);
        out.field("role", role).field("answers", is_there);
        if (is_there) {
            write_facts(out, facts->second);
            out.field("behind", end - facts->second.log_end);
        }
        if (member.node != all.self) write_link(out, find_node(all.links, member.node));
        out.key("problems").begin_array();
        for (const NodeProblem& problem : problems_of(all, member.node))
            out.string(problem.text);
        out.end_array();
        out.field("if_lost", loss_of(all, in_log, voters)).end_object();
    }
    out.end_array().end_object();
    return out.take();
}

}  // namespace belfry::cluster
