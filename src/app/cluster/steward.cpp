#include "app/cluster/steward.h"

#include "app/cluster/cluster_start.h"
#include "base/log.h"

#include <thread>

namespace belfry::app {
namespace {

constexpr std::string_view BY = "cluster";
constexpr int64_t ASK_MS = 10'000;
constexpr int64_t CHANGE_MS = 10'000;
constexpr auto LOOK_AGAIN = std::chrono::milliseconds(20);

size_t count_voters(const cluster::RaftMembers& members) {
    return static_cast<size_t>(std::count_if(members.begin(), members.end(), [](const auto& m) { return m.votes; }));
}

bool is_in(const cluster::RaftMembers& log, cluster::NodeId node) {
    return std::any_of(log.begin(), log.end(), [&](const auto& member) { return member.node == node; });
}

/// A change of members is refused for a moment, until the one before has reached all.
template <typename Change>
Status insist(Clock& clock, const Change& change) {
    const int64_t until_ms = clock.monotonic_ms() + CHANGE_MS;
    while (true) {
        Status done = change();
        if (done.ok() || done.error().code != Code::try_again || clock.monotonic_ms() > until_ms) return done;
        std::this_thread::sleep_for(LOOK_AGAIN);
    }
}

}  // namespace

bool Steward::is_linked(cluster::NodeId node) const {
    const std::vector<cluster::LinkState> states = parts_.links.states();
    return std::any_of(states.begin(), states.end(), [&](const auto& s) { return s.node == node && s.open; });
}

void Steward::tick() {
    const std::vector<Member> members = members_in(parts_.catalog, parts_.cluster);
    if (!members.empty() && members != known_) {
        known_ = members;
        parts_.links.set_peers(peers_of(members, parts_.self.node));
        parts_.on_members(members);
    }
    if (leads()) return lead();
    const auto self = std::find(members.begin(), members.end(), parts_.self);
    const cluster::NodeId leader = parts_.raft.leadership().leader;
    if (self != members.end() || members.empty() || leader == 0 || leader == parts_.self.node) return;
    // this node has moved: the leader has to say so to all
    (void)parts_.links.call(leader, cluster::Call::join,
                            cluster::encode_greeting({.node = parts_.self.node,
                                                      .name = parts_.self.name,
                                                      .address = parts_.self.address,
                                                      .clock_ms = parts_.clock.now_ms(),
                                                      .shared_keys = parts_.shared_keys}),
                            ASK_MS);
}

void Steward::lead() {
    const std::lock_guard lock(mutex_);
    const std::vector<Member> members = members_in(parts_.catalog, parts_.cluster);  // one may just have been removed
    const auto work = [&]() -> Status {
        if (std::find(members.begin(), members.end(), parts_.self) == members.end())
            TRY(parts_.changes.save(parts_.self, BY));
        const cluster::RaftMembers in_log = parts_.raft.members();
        for (const Member& member : members) {
            // it may have been named, and the second step put off
            const bool there = std::any_of(in_log.begin(), in_log.end(),
                                           [&](const auto& m) { return m.node == member.node && m.follows; });
            // a node that is still copying the stores cannot be reached
            if (there || !is_linked(member.node)) continue;
            TRY(parts_.raft.add_member(member.node).context("add node {}", member.node));
            log_info("cluster", "added a node as a non-voting member", {{"node", member.node}, {"name", member.name}});
        }
        let_vote(parts_.raft.members());
        return {};
    };
    const Status done = work();
    const std::string trouble = done.ok() || may_pass(done.error().code) ? "" : done.error().message;
    if (!trouble.empty() && trouble != told_)
        log_warn("cluster", "cannot change the cluster membership", {{"error", trouble}});
    told_ = trouble;
}

/// An even number of voters bears the loss of no more nodes than one less: so followers begin to vote in pairs, or when
/// one makes the number odd. One that replaces a lost voter votes at once: then that one can be removed.
void Steward::let_vote(const cluster::RaftMembers& members) {
    std::vector<cluster::NodeId> waiting;
    bool has_lost = false;
    for (const cluster::RaftMember& member : members) {
        const bool there = member.node == parts_.self.node || is_linked(member.node);
        if (!member.votes && there) waiting.push_back(member.node);
        has_lost = has_lost || (member.votes && !there);
    }
    const bool odd = count_voters(members) % 2 == 1;
    if (waiting.empty() || (odd && waiting.size() < 2 && !has_lost)) return;
    for (const cluster::NodeId node : waiting) {
        const Status done = parts_.raft.make_voter(node);  // `try_again` until it has caught up
        if (!done.ok()) continue;
        log_info("cluster", "promoted a node to voter", {{"node", node}});
        return;  // the next one when all have stored this
    }
}

Result<Member> Steward::admit(cluster::NodeId from, const cluster::Greeting& greeting) {
    const std::lock_guard lock(mutex_);
    if (from != 0 && greeting.node != 0) {
        const std::vector<Member> members = members_in(parts_.catalog, parts_.cluster);
        const auto known =
            std::find_if(members.begin(), members.end(), [&](const Member& m) { return m.node == greeting.node; });
        if (known == members.end()) return make_error(Code::conflict, "node {} has been removed", greeting.node);
        const Member moved{greeting.node, known->name, greeting.address};
        TRY(parts_.changes.save(moved, BY));
        log_info("cluster", "a node changed its address", {{"node", moved.node}, {"address", moved.address}});
        return moved;
    }
    const int64_t ahead_ms = greeting.clock_ms - parts_.clock.now_ms();
    if (std::abs(ahead_ms) > cluster::Links::CLOCK_DIFFERENCE_MS)
        return make_error(Code::conflict, "the node's clock differs from the leader's by {} ms: synchronize it first",
                          ahead_ms);
    if (greeting.shared_keys != parts_.shared_keys)
        return make_error(Code::conflict,
                          "the node's configuration differs in keys that must match on all nodes (retention, storage "
                          "limits): see docs/cluster.md");
    // the first node has a number before it has a document
    const std::vector<Member> members = members_in(parts_.catalog, parts_.cluster);
    if (std::find(members.begin(), members.end(), parts_.self) == members.end())
        TRY(parts_.changes.save(parts_.self, BY));
    // Its first answer was lost, or it was stopped before it had a copy: nobody else has that number.
    const auto known =
        std::find_if(members.begin(), members.end(), [&](const Member& m) { return m.address == greeting.address; });
    if (known != members.end() && !is_in(parts_.raft.members(), known->node)) return *known;
    Member added = TRY(parts_.changes.add(greeting.name, greeting.address, BY));
    log_info("cluster", "a node is joining",
             {{"node", added.node}, {"name", added.name}, {"address", added.address}, {"version", greeting.version}});
    return added;
}

Status Steward::remove(cluster::NodeId node, std::string_view by) {
    const std::lock_guard lock(mutex_);
    if (node == parts_.self.node)
        return make_error(Code::conflict,
                          "node {} is the leader: transfer leadership first (belfry cluster move-leader)", node);
    const std::vector<Member> members = members_in(parts_.catalog, parts_.cluster);
    if (std::none_of(members.begin(), members.end(), [&](const Member& m) { return m.node == node; }))
        return make_error(Code::not_found, "no node {}", node);
    const cluster::RaftMembers in_log = parts_.raft.members();
    const auto old = std::find_if(in_log.begin(), in_log.end(), [&](const auto& m) { return m.node == node; });
    if (old != in_log.end()) {
        const auto next = std::find_if(in_log.begin(), in_log.end(),
                                       [&](const auto& m) { return !m.votes && m.follows && is_linked(m.node); });
        if (old->votes && next != in_log.end()) {
            TRY(insist(parts_.clock, [&] {
                    return parts_.raft.make_voter(next->node);
                }).context("promote node {} to replace it as a voter", next->node));
            log_info("cluster", "promoted a node to voter", {{"node", next->node}});
        }
        TRY(insist(parts_.clock, [&] { return parts_.raft.remove_member(node); }));
    }
    parts_.on_leaving(node);
    TRY(parts_.changes.remove(node, by));
    log_info("cluster", "a node was removed", {{"node", node}, {"by", std::string(by)}});
    return {};
}

}  // namespace belfry::app
