#include "cluster/membership/topic_members.h"

#include "base/log.h"

#include <thread>

namespace belfry::cluster {
namespace {

const RaftMember* find(const RaftMembers& members, NodeId node) {
    const auto at = std::ranges::find(members, node, &RaftMember::node);
    return at == members.end() ? nullptr : &*at;
}

}  // namespace

// A node whose disk has stalled resigns as the WAL's leader and never learns of its successor. It would keep the topics, because
// heartbeats need no disk and writes go to the successor. Only once, so that leadership does not rotate while no node leads the WAL.
bool TopicMembers::step_down_if_cut_off() {
    constexpr int ELECTION_TICKS = 4;
    if (own_.leadership().leader != 0) {
        leaderless_ticks_ = 0;
        stepped_down_ = false;
        return false;
    }
    leaderless_ticks_ = std::min(leaderless_ticks_ + 1, ELECTION_TICKS);
    if (stepped_down_ || leaderless_ticks_ < ELECTION_TICKS || !topics_.leadership().open) return false;
    for (const RaftMember& member : topics_.members()) {
        if (member.node == self_ || !member.votes || !topics_.is_in_sync(member.node)) continue;
        log_warn("cluster", "this node knows no leader of the WAL; transferring the leadership of the topics",
                 {{"node", member.node}});
        stepped_down_ = topics_.move_leadership(member.node).ok();
        return true;
    }
    return false;
}

void TopicMembers::tick() {
    if (step_down_if_cut_off()) return;
    if (!topics_.leadership().open) return;  // the node that leads does it
    // Before the transfer, because a new leader waits 10 s for a dead voter before it can change the membership.
    const Status done = change_all();
    const std::string trouble = done.ok() || may_pass(done.error().code) ? "" : done.error().message;
    if (!trouble.empty() && trouble != told_)
        log_warn("cluster", "cannot change the membership of the topic log", {{"error", trouble}});
    told_ = trouble;
    const RaftMembers now = topics_.members();
    const NodeId leader = own_.leadership().leader;
    const RaftMember* const other = leader == self_ ? nullptr : find(now, leader);
    // While leadership is offered nothing can be written, and a node that lags or is silent does not take it.
    if (other != nullptr && other->votes && topics_.is_in_sync(leader))
        (void)topics_.move_leadership(leader);  // if it fails, again with the next tick
}

// Between a promotion and a removal, the quorum includes a voter that may be dead, so the changes follow each other quickly.
Status TopicMembers::change_all() {
    constexpr int ATTEMPTS = 25;
    constexpr auto PAUSE = std::chrono::milliseconds(20);
    for (int attempt = 1;; ++attempt) {
        const Result<bool> changed = change_one(topics_.members());
        if (changed.ok() && (!*changed || attempt == ATTEMPTS)) return {};
        if (changed.ok()) continue;
        if (changed.error().code != Code::try_again || attempt >= ATTEMPTS) return changed.error();
        std::this_thread::sleep_for(PAUSE);
    }
}

Result<bool> TopicMembers::change_one(const RaftMembers& now) {
    const auto made = [](Status change) { return change.ok() ? Result<bool>(true) : std::move(change).error(); };
    const RaftMembers wanted = own_.members();
    for (const RaftMember& member : wanted) {
        const RaftMember* const known = find(now, member.node);
        if (member.follows && (known == nullptr || !known->follows)) return made(topics_.add_member(member.node));
        if (member.votes && !known->votes) return made(topics_.make_voter(member.node));
    }
    for (const RaftMember& member : now)
        if (find(wanted, member.node) == nullptr) return made(topics_.remove_member(member.node));
    return false;
}

RaftMembers members_of_both(const RaftMembers& own, const RaftMembers& topics) {
    RaftMembers out;
    for (const RaftMember& member : own)
        if (const RaftMember* const other = find(topics, member.node))
            out.push_back({.node = member.node,
                           .votes = member.votes && other->votes,
                           .follows = member.follows && other->follows});
    return out;
}

}  // namespace belfry::cluster
