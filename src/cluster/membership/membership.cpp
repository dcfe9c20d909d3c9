#include "cluster/membership/membership.h"

#include "base/log.h"
#include "cluster/startup.h"

#include <thread>

namespace belfry::cluster {
namespace {

constexpr std::string_view BY = "cluster";
constexpr int64_t ASK_MS = 2'000;
constexpr int64_t CHANGE_MS = 10'000;
constexpr int64_t TICK_PATIENCE_MS = 400;  // enough for a promotion to reach all voters
constexpr auto LOOK_AGAIN = std::chrono::milliseconds(20);

size_t count_voters(const RaftMembers& members) {
    return static_cast<size_t>(std::count_if(members.begin(), members.end(), [](const auto& m) { return m.votes; }));
}

bool is_in(const RaftMembers& log, NodeId node) {
    return std::any_of(log.begin(), log.end(), [&](const auto& member) { return member.node == node; });
}

bool is_voter(const RaftMembers& log, NodeId node) {
    return std::any_of(log.begin(), log.end(), [&](const auto& member) { return member.node == node && member.votes; });
}

/// A change of members is refused for a moment, until the one before has reached all.
template <typename Change>
Status insist(Clock& clock, int64_t patience_ms, const Change& change) {
    const int64_t until_ms = clock.monotonic_ms() + patience_ms;
    while (true) {
        Status done = change();
        if (done.ok() || done.error().code != Code::try_again || clock.monotonic_ms() >= until_ms) return done;
        std::this_thread::sleep_for(LOOK_AGAIN);
    }
}

}  // namespace

bool Membership::is_linked(NodeId node) const {
    const std::vector<LinkState> states = parts_.links.states();
    return std::any_of(states.begin(), states.end(), [&](const auto& s) { return s.node == node && s.open; });
}

void Membership::tick() {
    const std::vector<Member> members = members_in(parts_.catalog, parts_.cluster);
    if (auto removed = removed_in(parts_.catalog, parts_.cluster); removed != known_removed_) {
        known_removed_ = std::move(removed);
        parts_.links.set_removed(known_removed_);
    }
    if (!members.empty() && members != known_) {
        known_ = members;
        parts_.links.set_peers(peers_of(members, parts_.self.node));
        parts_.on_members(members);
    }
    if (leads()) return lead();
    if (!members.empty() && std::find(members.begin(), members.end(), parts_.self) == members.end()) announce_address();
}

/// Through any node, because the leader may not know where to reach this one.
void Membership::announce_address() {
    const std::string greeting = encode_greeting({.node = parts_.self.node,
                                                  .name = parts_.self.name,
                                                  .address = parts_.self.address,
                                                  .clock_ms = parts_.clock.now_ms(),
                                                  .shared_keys = parts_.shared_keys});
    for (const LinkState& link : parts_.links.states())
        if (link.open && parts_.links.call(link.node, Call::join, greeting, ASK_MS).ok()) return;
}

void Membership::lead() {
    const std::lock_guard lock(mutex_);
    const std::vector<Member> members = members_in(parts_.catalog, parts_.cluster);  // one may just have been removed
    const auto work = [&]() -> Status {
        if (std::find(members.begin(), members.end(), parts_.self) == members.end())
            TRY(parts_.changes.save(parts_.self, BY));
        const RaftMembers in_log = parts_.raft.members();
        const std::vector<NodeId> leaving = leaving_in(parts_.catalog, parts_.cluster);
        for (const Member& member : members) {
            if (std::ranges::count(leaving, member.node) > 0) continue;
            // it may have been named, and the second step put off
            const bool there = std::any_of(in_log.begin(), in_log.end(),
                                           [&](const auto& m) { return m.node == member.node && m.follows; });
            // a node that is still copying the stores cannot be reached
            if (there || !is_linked(member.node)) continue;
            TRY(parts_.raft.add_member(member.node).context("add node {}", member.node));
            log_info("cluster", "added a node as a non-voting member", {{"node", member.node}, {"name", member.name}});
        }
        let_vote(parts_.raft.members());
        return continue_removals();
    };
    const Status done = work();
    const std::string trouble = done.ok() || may_pass(done.error().code) ? "" : done.error().message;
    if (!trouble.empty() && trouble != told_)
        log_warn("cluster", "cannot change the cluster membership", {{"error", trouble}});
    told_ = trouble;
}

/// An even number of voters bears the loss of no more nodes than one less: so followers begin to vote in pairs, or when
/// one makes the number odd. One that replaces a lost voter votes at once: then that one can be removed.
void Membership::let_vote(const RaftMembers& members) {
    const std::vector<NodeId> waiting = candidates(members);
    const bool has_lost = std::ranges::any_of(members, [&](const RaftMember& member) {
        return member.votes && member.node != parts_.self.node && !is_linked(member.node);
    });
    const bool odd = count_voters(members) % 2 == 1;
    if (waiting.empty() || (odd && waiting.size() < 2 && !has_lost)) return;
    for (const NodeId node : waiting) {
        const Status done = parts_.raft.make_voter(node);  // `try_again` until it has caught up
        if (!done.ok()) continue;
        log_info("cluster", "promoted a node to voter", {{"node", node}});
        return;  // the next one when all have stored this
    }
}

std::vector<NodeId> Membership::candidates(const RaftMembers& members) const {
    const std::vector<NodeId> leaving = leaving_in(parts_.catalog, parts_.cluster);
    std::vector<NodeId> out;
    for (const RaftMember& member : members)
        if (!member.votes && member.follows && is_linked(member.node) && std::ranges::count(leaving, member.node) == 0)
            out.push_back(member.node);
    return out;
}

Result<Member> Membership::move(const Greeting& greeting) {
    const std::vector<Member> members = members_in(parts_.catalog, parts_.cluster);
    const auto known = std::ranges::find(members, greeting.node, &Member::node);
    if (known == members.end()) return make_error(Code::conflict, "node {} has been removed", greeting.node);
    const Member moved{greeting.node, known->name, greeting.address};
    if (moved == *known) return moved;
    TRY(parts_.changes.save(moved, BY));
    log_info("cluster", "a node changed its address", {{"node", moved.node}, {"address", moved.address}});
    return moved;
}

Result<Member> Membership::admit(NodeId from, const Greeting& greeting) {
    const int64_t ahead_ms = greeting.clock_ms - parts_.clock.now_ms();  // a removal may hold the lock for seconds
    const std::lock_guard lock(mutex_);
    if (from != 0 && greeting.node != 0) return move(greeting);
    if (std::abs(ahead_ms) > Links::CLOCK_DIFFERENCE_MS)
        return make_error(Code::conflict, "the node's clock differs from the leader's by {} ms: synchronize it first",
                          ahead_ms);
    if (greeting.shared_keys != parts_.shared_keys && greeting.shared_keys != parts_.shared_keys_in_effect)
        return make_error(Code::conflict,
                          "the node's configuration differs in keys that must match on all nodes (retention, storage "
                          "limits): see docs/reference/cluster.md");
    // the first node has a number before it has a document
    const std::vector<Member> members = members_in(parts_.catalog, parts_.cluster);
    if (std::find(members.begin(), members.end(), parts_.self) == members.end())
        TRY(parts_.changes.save(parts_.self, BY));
    auto known = std::ranges::find(members, greeting.address, &Member::address);
    if (known == members.end() && greeting.replaces != 0) {
        known = std::ranges::find(members, greeting.replaces, &Member::node);
        if (known == members.end()) return make_error(Code::conflict, "node {} has been removed", greeting.replaces);
    }
    if (known != members.end()) {
        // Its first answer was lost, or it was stopped before it had a copy: that ID has never voted.
        const bool is_leaving = std::ranges::count(leaving_in(parts_.catalog, parts_.cluster), known->node) > 0;
        if (!is_in(parts_.raft.members(), known->node) && !is_leaving) return *known;
        if (known->node == parts_.self.node || is_linked(known->node))
            return make_error(Code::try_again, "node {} is still running at {}", known->node, known->address);
        // The old node has lost its vote, so its ID is retired at once. It leaves the log once the new node votes.
        TRY(parts_.changes.remove(known->node, BY));
        log_warn("cluster", "replacing a node that lost its data",
                 {{"node", known->node}, {"address", known->address}});
    }
    Member added = TRY(parts_.changes.add(greeting.name, greeting.address, BY));
    log_info("cluster", "a node is joining",
             {{"node", added.node}, {"name", added.name}, {"address", added.address}, {"version", greeting.version}});
    return added;
}

Status Membership::check_quorum_without(const RaftMembers& members, NodeId node, size_t promoted, Code code) const {
    if (!is_voter(members, node) || !is_linked(node)) return {};
    const size_t voters = count_voters(members) - 1 + promoted;
    size_t reachable = promoted;
    for (const RaftMember& member : members)
        if (member.votes && member.node != node && (member.node == parts_.self.node || is_linked(member.node)))
            ++reachable;
    if (2 * reachable > voters) return {};
    return make_error(code,
                      "removing node {} would lose quorum, because only {} of the remaining {} voters are reachable: "
                      "recover or remove the unreachable nodes first",
                      node, reachable, voters);
}

Status Membership::remove(NodeId node, std::string_view by) {
    const std::lock_guard lock(mutex_);
    if (node == parts_.self.node)
        return make_error(Code::conflict,
                          "node {} is the leader: transfer leadership first (belfry cluster move-leader)", node);
    const std::vector<Member> members = members_in(parts_.catalog, parts_.cluster);
    const auto member = std::ranges::find(members, node, &Member::node);
    if (member == members.end()) return make_error(Code::not_found, "no node {}", node);
    const RaftMembers in_log = parts_.raft.members();
    if (is_voter(in_log, node) && count_voters(in_log) == 3 && candidates(in_log).empty())
        return make_error(
            Code::conflict,
            "a cluster of two voters cannot tolerate a failure: add another node before removing this one");
    const bool promotes = count_voters(in_log) % 2 == 1 && !candidates(in_log).empty();  // as `complete_removal` does
    TRY(check_quorum_without(in_log, node, promotes ? 1 : 0, Code::conflict));
    TRY(parts_.changes.mark_leaving(*member, by));
    return complete_removal(node, by, CHANGE_MS).context("the removal of node {} continues in the background", node);
}

Status Membership::continue_removals() {
    std::vector<NodeId> nodes = leaving_in(parts_.catalog, parts_.cluster);
    if (std::ranges::count(nodes, parts_.self.node) > 0) return parts_.raft.move_leadership();
    const RaftMembers in_log = parts_.raft.members();
    for (const NodeId node : removed_in(parts_.catalog, parts_.cluster))
        if (is_in(in_log, node)) nodes.push_back(node);
    Status out;
    for (const NodeId node : nodes)
        if (Status done = complete_removal(node, BY, TICK_PATIENCE_MS); !done.ok()) out = std::move(done);
    return out;
}

Status Membership::complete_removal(NodeId node, std::string_view by, int64_t patience_ms) {
    TRY(insist(parts_.clock, patience_ms, [&]() -> Status {
        if (!parts_.holds_shards || !parts_.holds_shards(node)) return {};
        return make_error(Code::try_again, "waiting for other nodes to serve its shards");
    }));
    const RaftMembers in_log = parts_.raft.members();
    if (is_voter(in_log, node) && count_voters(in_log) % 2 == 1) {
        if (const std::vector<NodeId> next = candidates(in_log); !next.empty()) {
            TRY(insist(parts_.clock, patience_ms, [&] {
                    return parts_.raft.make_voter(next.front());
                }).context("promote node {} to replace it as a voter", next.front()));
            log_info("cluster", "promoted a node to voter", {{"node", next.front()}});
        } else if (count_voters(in_log) == 3) {
            return make_error(Code::try_again, "waiting for a node that can replace it as a voter");
        }
    }
    const auto remove_from_log = [&]() -> Status {
        // Other nodes may have failed since the removal began, or may fail while it is retried.
        TRY(check_quorum_without(parts_.raft.members(), node, 0, Code::try_again));
        return parts_.raft.remove_member(node);
    };
    if (is_in(in_log, node)) TRY(insist(parts_.clock, patience_ms, remove_from_log));
    parts_.on_leaving(node);
    TRY(parts_.changes.remove(node, by));
    log_info("cluster", "a node was removed", {{"node", node}, {"by", std::string(by)}});
    return {};
}

}  // namespace belfry::cluster
