#pragma once

#include "base/clock.h"
#include "cluster/links/links.h"
#include "cluster/membership/member_documents.h"
#include "raft/leadership.h"
#include "raft/log.h"

#include <functional>
#include <mutex>
#include <string>
#include <vector>

namespace belfry::cluster {

/// Keeps what different parts know of a cluster's members in step: the documents that name them, the links to them, and
/// who votes. Its `tick` may wait for the log and belongs to one thread; the rest may be called on any.
class Membership {
  public:
    struct Parts {
        Links& links;
        RaftLog& raft;
        const Leadership& leadership;
        std::string cluster;  // its id
        catalog::Catalog& catalog;
        MemberChanges& changes;
        Member self;                             // as its configuration and file have it now
        std::string shared_keys;                 // hash of the configured shared settings
        std::string shared_keys_in_effect = {};  // differs while a change is not agreed
        Clock& clock;
        std::function<void(NodeId)> on_leaving;  // it is no member of the log any more; its link ends afterwards
        std::function<void(const std::vector<Member>&)> on_members;  // they have changed
        std::function<bool(NodeId)> holds_shards = {};  // a leaving node hands them over first; may be null
    };
    /// All outlive this.
    explicit Membership(Parts parts) : parts_(std::move(parts)) {}

    void tick();
    /// Answers a node that wants to join, or a member that has moved. On the leader only. A new node replaces the
    /// member that had its address.
    [[nodiscard]] Result<Member> admit(NodeId from, const Greeting& greeting);
    /// On the leader only. A node that follows votes in its place. `conflict`: what is left could not go on. Once
    /// it has begun, the removal is completed by whichever node leads.
    [[nodiscard]] Status remove(NodeId node, std::string_view by);
    /// And has all that earlier leaders wrote, the numbers of nodes among it.
    [[nodiscard]] bool leads() const { return parts_.leadership.leads_now(); }

  private:
    void lead();
    void announce_address();
    [[nodiscard]] Result<Member> move(const Greeting& greeting);
    [[nodiscard]] Status continue_removals();
    /// Each membership change is retried for `patience_ms`.
    [[nodiscard]] Status complete_removal(NodeId node, std::string_view by, int64_t patience_ms);
    /// Fails with `code` if the reachable voters, with `promoted` new ones, would be no majority once `node` is removed.
    [[nodiscard]] Status check_quorum_without(const RaftMembers& members,
                                              NodeId node,
                                              size_t promoted,
                                              Code code) const;
    /// The connected non-voting members that are not leaving.
    [[nodiscard]] std::vector<NodeId> candidates(const RaftMembers& members) const;
    void let_vote(const RaftMembers& members);
    [[nodiscard]] bool is_linked(NodeId node) const;

    const Parts parts_;
    std::mutex mutex_;  // one change of members at a time
    std::vector<Member> known_;
    std::vector<NodeId> known_removed_;
    std::string told_;  // the last trouble in the log
};

}  // namespace belfry::cluster
