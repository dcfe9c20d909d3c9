#pragma once

#include "raft/log.h"

namespace belfry::cluster {

/// Users' topics have a raft group of their own. It gets the members of Belfry's own log, one change at a time, and the same
/// leader. One thread.
class TopicMembers {
  public:
    /// Both logs outlive it.
    TopicMembers(const RaftLog& own, RaftLog& topics, NodeId self) : own_(own), topics_(topics), self_(self) {}

    /// Call it about twice a second. It may wait for the log.
    void tick();

  private:
    /// True if it has transferred the leadership of the topics, because this node has lost contact with the WAL's leader.
    [[nodiscard]] bool step_down_if_cut_off();
    [[nodiscard]] Status change_all();
    /// False if there is nothing to change.
    [[nodiscard]] Result<bool> change_one(const RaftMembers& now);

    const RaftLog& own_;
    RaftLog& topics_;
    const NodeId self_;
    std::string told_;           // the last trouble in the log
    int leaderless_ticks_ = 0;   // in a row, in which this node knew no leader of the WAL
    bool stepped_down_ = false;  // during those ticks
};

/// Who takes part in both logs: a node follows, and votes, when it does so in each.
[[nodiscard]] RaftMembers members_of_both(const RaftMembers& own, const RaftMembers& topics);

}  // namespace belfry::cluster
