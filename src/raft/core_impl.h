#pragma once

#include "raft/core.h"

extern "C" {
#include <raft.h>
}

#include <deque>
#include <map>

namespace belfry::cluster {

// `raft_progress::state`
inline constexpr unsigned short PROBE = 0;  // it is not known yet where the logs part
inline constexpr unsigned short PIPELINE = 1;
inline constexpr unsigned short SNAPSHOT = 2;  // told that it needs a copy

/// libraft calls the functions behind `io` and `fsm` (raft_io.cpp); RaftCore's functions call libraft (raft_core.cpp).
struct RaftCore::Impl {
    const NodeId self;
    Host& host;  // outlives this
    const RaftTimes times;
    const RaftGuards guards;
    uint64_t random;

    raft core{};
    raft_io io{};
    raft_fsm fsm{};
    raft_io_tick_cb on_tick = nullptr;
    raft_io_recv_cb on_message = nullptr;

    uint32_t term = 0;  // as on disk; the core's own follows it
    NodeId vote = 0;
    RaftStart start;                          // the newest one saved, or being saved
    int64_t start_ms = 0;                     // when that was
    RaftMemory* loading = nullptr;            // while a core begins
    std::map<uint64_t, RaftMembers> changes;  // entries of the log that name members
    uint64_t next_index = 0;                  // of the next entry that the core appends

    struct Append {
        raft_io_append* request;
        raft_io_append_cb done;
        uint64_t last_index;
    };
    std::deque<Append> appends;  // under way
    struct Sent {
        raft_io_send* request;
        raft_io_send_cb done;
    };
    std::vector<Sent> sent;  // called back when the core has returned
    struct Get {
        raft_io_snapshot_get* request;
        raft_io_snapshot_get_cb done;
    };
    std::vector<Get> gets;  // likewise
    raft_io_snapshot_put* saving = nullptr;
    raft_io_snapshot_put_cb saved = nullptr;

    const EntryBatch* given = nullptr;  // entries of the message or proposal that the core is working on
    std::deque<std::pair<NodeId, RaftMessage>> held;
    std::map<NodeId, uint64_t> next_for;  // entries from there on were not sent yet, though the core thinks so
    uint64_t barrier = 0;                 // this leadership's
    uint32_t barrier_term = 0;
    int64_t leads_since_ms = 0;
    uint64_t committed = 0;
    RaftRole told;
    bool broken = false;
    int64_t quiet_until_ms = 0;  // no votes: before it began anew this node may have promised to wait

    // as a follower
    uint64_t compared = 0;  // up to there the log is as the leader of `compared_term` has it
    uint32_t compared_term = 0;
    uint64_t comparing = 0;   // end of the message that is being answered; 0: none is
    uint32_t asked_term = 0;  // of the entry before that message's
    int64_t leader_ms = 0;    // when that leader sent its newest message

    // as the leader
    std::map<NodeId, int64_t> answered_ms;
    NodeId moved_to = 0;  // leadership was offered to it
    int64_t moved_ms = 0;

    Impl(NodeId node, Host& h, RaftTimes t, uint64_t seed, RaftGuards g)
        : self(node), host(h), times(t), guards(g), random(seed * 0x9e3779b97f4a7c15ULL + 1) {}

    void begin(RaftMemory memory);
    void end();
    void begin_without(uint64_t index);
    void settle();
    void deliver(NodeId from, RaftMessage& message);
    void hold(NodeId from, RaftMessage message);
    void release_held();
    [[nodiscard]] bool must_wait(const RaftMessage& message) const;
    void deliver_entries(raft_message& raw, RaftMessage& message);
    [[nodiscard]] bool skip_ahead(NodeId from, const RaftMessage& message);
    void deliver_rejection(raft_message& raw, const RaftMessage& message);
    void take_note_of(NodeId node);
    void stand_soon_before(const RaftMessage& candidate);
    void answer_early();
    void answer_as_voter(raft_message& raw);
    void forget_order();
    [[nodiscard]] bool has_no_successor() const;
    [[nodiscard]] bool has_been_silent(NodeId node) const;
    /// To a message sent then; 0: not yet.
    [[nodiscard]] int64_t answered(NodeId node) const {
        const auto at = answered_ms.find(node);
        return at == answered_ms.end() ? 0 : at->second;
    }
    [[nodiscard]] uint64_t first_conflict(const RaftMessage& message) const;

    // What libraft asks for.
    int load(
        raft_term* t, raft_id* v, raft_snapshot** snapshot, raft_index* first, raft_entry** entries, size_t* count);
    int append(raft_io_append* request, const raft_entry* entries, unsigned count, raft_io_append_cb done);
    int send(raft_io_send* request, const raft_message& raw, raft_io_send_cb done);
    void send_entries(NodeId to, const raft_append_entries& entries);
    int put_start(raft_io_snapshot_put* request, const raft_snapshot& snapshot, raft_io_snapshot_put_cb done);
    void cut(uint64_t index);
    [[nodiscard]] raft_snapshot* make_snapshot() const;
    void set_functions();
    static Impl& of(raft_io* io) { return *static_cast<Impl*>(io->impl); }

    /// 0: there is no such entry.
    [[nodiscard]] uint32_t term_of(uint64_t index) const;
    [[nodiscard]] RaftStart place_at(uint64_t committed_index) const;
    [[nodiscard]] const raft_entry* entry_at(uint64_t index) const;
    [[nodiscard]] uint64_t end_index() const;            // behind the last entry
    [[nodiscard]] unsigned place_of(NodeId node) const;  // in the configuration; its size when missing
    [[nodiscard]] bool leads() const { return core.state == RAFT_LEADER; }
};

[[nodiscard]] raft_configuration to_configuration(const RaftMembers& members);
[[nodiscard]] RaftMembers to_members(const raft_configuration& configuration);

}  // namespace belfry::cluster
