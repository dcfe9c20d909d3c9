#pragma once

#include "raft/message.h"

namespace belfry::cluster {

struct RaftTimes {
    int64_t heartbeat_ms = 50;
    int64_t election_ms = 500;       // without a leader for so long, up to twice that, a node stands for election
    int64_t start_every_ms = 2'000;  // while entries are committed, the place to begin from is saved so often
    int64_t lost_ms = 10'000;        // a node that has not answered for so long holds up no change of members
    uint64_t entries_max = 200'000;  // before that place which are remembered for nodes that lag
};

/// A committed place in the log, from which a core can begin.
struct RaftStart {
    uint64_t index = 0;
    uint32_t term = 0;  // of the entry at `index`
    RaftMembers members;
    uint64_t members_index = 0;
    friend bool operator==(const RaftStart&, const RaftStart&) = default;
};

/// What a node's disk holds when its core begins.
struct RaftMemory {
    struct Entry {
        uint32_t term = 0;
        uint32_t flags = 0;   // of the block
        RaftMembers members;  // with MEMBERS
    };
    uint32_t term = 0;
    NodeId vote = 0;
    RaftStart start;
    uint64_t first_index = 0;  // of `entries`; at most start.index + 1
    std::vector<Entry> entries;
};

/// Precautions that libraft needs (docs/internals/cluster.md has the reasons). Only the simulation turns one off, to show
/// that it is needed.
struct RaftGuards {
    bool barrier = true;   // a new leader's acknowledgements count once its barrier is stored
    bool ack = true;       // a follower acknowledges what it compared with this leader, not all it has
    bool commit = true;    // a message never says that more is committed than it reaches
    bool rollback = true;  // a change of members that is cut off makes the core begin anew
    bool pace = true;      // the next change of members waits until all voters that answer have the last one
    bool voter = true;     // a node that is asked for its vote gives it, though it may not know yet that it has one
    bool early = true;     // a follower answers while it writes
};

struct RaftRole {
    uint32_t term = 0;
    NodeId leader = 0;   // 0: not known
    bool leads = false;  // this node
    friend bool operator==(const RaftRole&, const RaftRole&) = default;
};

/// Decides what the nodes of a log agree on: libraft behind an interface of our own. It does no I/O and has no thread and no
/// clock; one thread at a time may use it. The log's entries stay with the host: the core knows their terms.
class RaftCore {
  public:
    /// Whoever runs the core. Called from inside of its functions, so it must not call the core.
    class Host {
      public:
        virtual ~Host() = default;
        [[nodiscard]] virtual int64_t now_ms() = 0;              // monotonic
        virtual void save_vote(uint32_t term, NodeId vote) = 0;  // durable on return
        virtual void save_start(const RaftStart& start) = 0;     // `start_saved` says when that is done
        virtual void store(EntryBatch batch) = 0;   // at the end of the log; `stored` says when it is durable
        virtual void cut_from(uint64_t index) = 0;  // done on return
        static constexpr size_t GONE = SIZE_MAX;
        /// How many of these entries the next message to that node takes; 0: it has enough to do; GONE: they were forgotten.
        [[nodiscard]] virtual size_t piece(NodeId to, uint64_t first_index, size_t count) = 0;
        /// With the `entry_count` entries behind `message.index`.
        virtual void send(NodeId to, const RaftMessage& message, size_t entry_count) = 0;
        virtual void committed(uint64_t index) = 0;  // all up to there, for ever
        virtual void role_changed(const RaftRole& role) = 0;
        virtual void change_done(Status outcome) = 0;  // of `change_member`
        virtual void needs_copy(NodeId leader) = 0;    // of the stores: the leader's log does not reach back so far
        virtual void broken(const Error& error) = 0;   // the core cannot go on
    };

    RaftCore(NodeId self, Host& host, RaftTimes times, uint64_t seed, RaftMemory memory, RaftGuards guards = {});
    ~RaftCore();

    /// Call it every `heartbeat_ms`.
    void tick();
    void received(NodeId from, RaftMessage message);
    /// All up to and including `index` is durable.
    void stored(uint64_t index);
    void start_saved();
    /// More may be sent to that node: `piece` had said no.
    void ready_for(NodeId node);

    /// On the leader: orders the entries and gives them the term. `unavailable` elsewhere, and while leadership moves.
    [[nodiscard]] Result<uint64_t> propose(EntryBatch batch);
    enum class Change { name, follow, vote, remove };  // a new node takes the first three, one after the other
    /// `try_again`: the change before is not stored by all voters that answer. `change_done` follows when this gives no error.
    [[nodiscard]] Status change_member(NodeId node, Change change);
    /// 0: to the one that has most.
    [[nodiscard]] Status move_leadership(NodeId to);
    /// This node does not lead any more. The next leader, perhaps this one again, settles what became of its entries.
    void resign();

    [[nodiscard]] RaftRole role() const;
    /// This node leads, and an entry of its term is committed: so is everything before.
    [[nodiscard]] bool settled() const;
    [[nodiscard]] uint64_t last_index() const;
    [[nodiscard]] uint64_t committed_index() const;
    /// A committed entry that is in the log, as a place for another node to begin behind.
    [[nodiscard]] RaftStart place_at(uint64_t index) const;
    /// The newest that are in the log, committed or not.
    [[nodiscard]] RaftMembers members() const;
    /// Until then nobody else can be elected; 0 when this node does not lead.
    [[nodiscard]] int64_t lease_until_ms() const;
    struct Peer {
        NodeId node = 0;
        uint64_t stored_index = 0;
        int64_t answered_ms = 0;  // to a message sent then; 0: not yet
    };
    [[nodiscard]] std::vector<Peer> peers() const;  // of the leader

  private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace belfry::cluster
