#include "raft/core.h"

#include "base/bytes.h"
#include "raft/core_impl.h"
#include "raft/stats.h"

// Exported by the static library, though its header does not have them.
extern "C" {
int replicationProgress(struct raft* core, unsigned place);  // NOLINT(readability-identifier-naming)
void convertToFollower(struct raft* core);                   // NOLINT(readability-identifier-naming)
bool electionTimerExpired(struct raft* core);                // NOLINT(readability-identifier-naming)
}

namespace belfry::cluster {

namespace {

constexpr unsigned NEVER = INT32_MAX;  // entries
constexpr unsigned NEEDS_COPY_AGAIN_MS = 1'000;
constexpr size_t HELD_MAX = 64;  // messages: about three seconds of a leader's
constexpr size_t HELD_BYTES_MAX = 64 << 20;
using Kind = RaftMessage::Kind;

}  // namespace

// ---------------------------------------------------------------------------------------------------- begin, end

RaftCore::RaftCore(NodeId self, Host& host, RaftTimes times, uint64_t seed, RaftMemory memory, RaftGuards guards)
    : impl_(std::make_unique<Impl>(self, host, times, seed, guards)) {
    impl_->set_functions();
    impl_->begin(std::move(memory));
    impl_->settle();
}

RaftCore::~RaftCore() {
    impl_->end();
}

void RaftCore::Impl::begin(RaftMemory memory) {
    INVARIANT(memory.start.index > 0 && memory.start.term > 0, "a core begins behind a committed entry");
    next_index = memory.first_index + memory.entries.size();
    INVARIANT(memory.first_index <= memory.start.index + 1 && next_index > memory.start.index,
              "the log reaches from the place to begin with to its end");
    if (memory.first_index > memory.start.index) {
        // To send the first entry, a leader needs the term of the one before it. Without a placeholder, libraft forgets that
        // term at the next checkpoint, and a follower that lacks only this entry has to resync.
        --memory.first_index;
        memory.entries.insert(memory.entries.begin(), {.term = memory.start.term, .flags = journal::BARRIER_BLOCK});
    }
    term = memory.term;
    vote = memory.vote;
    start = memory.start;
    changes.clear();
    for (size_t i = 0; i < memory.entries.size(); ++i)
        if ((memory.entries[i].flags & journal::MEMBERS_BLOCK) != 0)
            changes[memory.first_index + i] = memory.entries[i].members;
    const RaftMembers& members = changes.empty() ? start.members : changes.rbegin()->second;
    const auto voters = std::count_if(members.begin(), members.end(), [](const RaftMember& m) { return m.votes; });
    const bool alone =
        voters == 1 && std::find(members.begin(), members.end(), RaftMember{.node = self}) != members.end();
    if (alone) {
        // libraft makes the only voter the leader of the term that it led before. Entries of that term which a crash took
        // from this disk may have reached a node that follows.
        ++term;
        vote = self;
        host.save_vote(term, vote);
    }
    core = raft{};
    loading = &memory;
    INVARIANT(raft_init(&core, &io, &fsm, self, std::to_string(self).c_str()) == 0, "there is memory");
    raft_set_pre_vote(&core, true);
    raft_set_election_timeout(&core, static_cast<unsigned>(times.election_ms));
    raft_set_heartbeat_timeout(&core, static_cast<unsigned>(times.heartbeat_ms));
    raft_set_install_snapshot_timeout(&core, NEEDS_COPY_AGAIN_MS);
    raft_set_snapshot_threshold(&core, NEVER);
    raft_set_snapshot_trailing(&core, static_cast<unsigned>(times.entries_max));
    INVARIANT(raft_start(&core) == 0, "what was loaded is consistent");
    loading = nullptr;
    compared = comparing = barrier = 0;
    compared_term = barrier_term = 0;
    quiet_until_ms = alone ? 0 : host.now_ms() + times.election_ms;
}

void RaftCore::Impl::end() {
    raft_close(&core, nullptr);
}

/// libraft cannot take back a change of members: it begins anew from a log without it.
void RaftCore::Impl::begin_without(uint64_t index) {
    RaftMemory memory{.term = term, .vote = vote, .start = start, .first_index = core.log.offset + 1, .entries = {}};
    for (uint64_t i = memory.first_index; i < index; ++i) {
        const raft_entry& entry = *entry_at(i);
        RaftMemory::Entry kept{.term = narrow<uint32_t>(entry.term), .members = {}};
        if (entry.type == RAFT_BARRIER) kept.flags = journal::BARRIER_BLOCK;
        if (entry.type == RAFT_CHANGE) {
            kept.flags = journal::MEMBERS_BLOCK;
            kept.members = changes.at(i);
        }
        memory.entries.push_back(std::move(kept));
    }
    end();
    cut(index);
    begin(std::move(memory));
}

// ---------------------------------------------------------------------------------------------------- the log's terms

const raft_entry* RaftCore::Impl::entry_at(uint64_t index) const {
    const raft_log& log = core.log;
    if (index <= log.offset || index >= end_index()) return nullptr;
    return &log.entries[(log.front + index - 1 - log.offset) % log.size];
}

uint64_t RaftCore::Impl::end_index() const {
    const raft_log& log = core.log;
    const size_t count = log.front <= log.back ? log.back - log.front : log.size - log.front + log.back;
    return log.offset + count + 1;
}

uint32_t RaftCore::Impl::term_of(uint64_t index) const {
    if (index == core.log.snapshot.last_index) return narrow<uint32_t>(core.log.snapshot.last_term);
    const raft_entry* entry = entry_at(index);
    return entry == nullptr ? 0 : narrow<uint32_t>(entry->term);
}

RaftStart RaftCore::Impl::place_at(uint64_t index) const {
    RaftStart out = start;
    out.index = index;
    out.term = term_of(index);
    const auto behind = changes.upper_bound(index);
    if (behind != changes.begin() && std::prev(behind)->first > start.members_index) {
        out.members = std::prev(behind)->second;
        out.members_index = std::prev(behind)->first;
    }
    return out;
}

unsigned RaftCore::Impl::place_of(NodeId node) const {
    unsigned place = 0;
    while (place < core.configuration.n && core.configuration.servers[place].id != node)
        ++place;
    return place;
}

/// The first entry of the message in whose place another one stands; 0: there is none, or the message will be refused.
uint64_t RaftCore::Impl::first_conflict(const RaftMessage& message) const {
    if (message.term < core.current_term || term_of(message.index) != message.index_term) return 0;
    for (uint64_t index = message.index + 1; index < message.batch.end_index(); ++index) {
        const uint32_t own = term_of(index);
        if (own == 0) return 0;
        if (own != message.batch.entries[index - message.batch.first_index].term) return index;
    }
    return 0;
}

// ---------------------------------------------------------------------------------------------------- messages

/// libraft mixes up what is on disk when the term changes while it writes.
bool RaftCore::Impl::must_wait(const RaftMessage& message) const {
    if (appends.empty()) return false;
    const uint32_t own_term = narrow<uint32_t>(core.current_term) + (message.pre_vote ? 1 : 0);
    const bool newer = message.kind == Kind::stand || message.term > own_term;
    return newer || !held.empty();
}

/// A full disk may last for hours. Messages may get lost: whoever sent them repeats what still counts.
void RaftCore::Impl::hold(NodeId from, RaftMessage message) {
    size_t bytes = 0;
    for (const auto& [node, waiting] : held)
        bytes += waiting.batch.bodies ? waiting.batch.bodies->size() : 0;
    if (held.size() >= HELD_MAX || bytes >= HELD_BYTES_MAX) return messages_not_held.add();
    held.emplace_back(from, std::move(message));
}

void RaftCore::Impl::release_held() {
    while (!held.empty() && appends.empty()) {
        auto [from, message] = std::move(held.front());
        held.pop_front();
        deliver(from, message);
        settle();
    }
}

/// After a copy a node's log begins behind what this one wanted to send it: go on there. libraft would not.
bool RaftCore::Impl::skip_ahead(NodeId from, const RaftMessage& message) {
    const unsigned place = place_of(from);
    if (!leads() || message.term != core.current_term || place == core.configuration.n) return false;
    raft_progress& progress = core.leader_state.progress[place];
    const bool ahead = message.index > message.commit || progress.state == SNAPSHOT;
    if (!ahead || message.index_term == 0 || term_of(message.index) != message.index_term) return false;
    progress.state = PROBE;
    progress.snapshot_index = 0;
    progress.next_index = message.index + 1;
    progress.last_send = 0;
    progress.recent_recv = true;
    (void)replicationProgress(&core, place);
    return true;
}

/// The leader goes back at once to where the logs may part, not entry by entry and one each heartbeat.
void RaftCore::Impl::deliver_rejection(raft_message& raw, const RaftMessage& message) {
    raw.type = RAFT_IO_APPEND_ENTRIES_RESULT;
    raw.append_entries_result.rejected = message.commit;
    uint64_t index = std::min(message.index, end_index() - 1);
    while (index > core.log.offset + 1 && message.index_term != 0 && term_of(index) > message.index_term)
        --index;
    raw.append_entries_result.last_log_index = index;
    const unsigned place = place_of(narrow<NodeId>(raw.server_id));
    if (leads() && place < core.configuration.n) core.leader_state.progress[place].last_send = 0;
}

/// The node is there, whatever its answer counts for.
void RaftCore::Impl::take_note_of(NodeId node) {
    const unsigned place = place_of(node);
    if (place < core.configuration.n) core.leader_state.progress[place].recent_recv = true;
}

/// libraft keeps to a dead leader until its own timer ends, which takes up to twice `election_ms`, and refuses until then who
/// stands for election. And who refuses because it has more of the log would let its timer run on, too.
void RaftCore::Impl::stand_soon_before(const RaftMessage& candidate) {
    const auto now_ms = static_cast<raft_time>(host.now_ms());
    const auto patience_ms = static_cast<raft_time>(times.election_ms);
    if (core.state == RAFT_FOLLOWER && now_ms - core.election_timer_start >= patience_ms)
        core.follower_state.current_leader.id = 0;
    const bool waits = core.state == RAFT_FOLLOWER ? core.follower_state.current_leader.id == 0
                                                   : core.state == RAFT_CANDIDATE && core.candidate_state.in_pre_vote;
    const uint64_t last = end_index() - 1;
    const bool has_more = std::pair(term_of(last), last) > std::pair(candidate.index_term, candidate.index);
    if (waits && has_more) core.election_timer_start = now_ms - std::min(now_ms, 2 * patience_ms);
}

/// A node may have a vote that it does not know of yet, and the one that asks can need it. libraft would refuse.
void RaftCore::Impl::answer_as_voter(raft_message& raw) {
    const unsigned place = guards.voter ? place_of(self) : core.configuration.n;
    if (place == core.configuration.n) {
        on_message(&io, &raw);
        return;
    }
    const int role = std::exchange(core.configuration.servers[place].role, RAFT_VOTER);
    on_message(&io, &raw);
    core.configuration.servers[place].role = role;
}

/// The order to depose a leader counts for one election. libraft would go on by it against the leaders that follow.
void RaftCore::Impl::forget_order() {
    if (core.state != RAFT_CANDIDATE || !core.candidate_state.disrupt_leader || !electionTimerExpired(&core)) return;
    core.candidate_state.disrupt_leader = false;
    core.candidate_state.in_pre_vote = true;
}

/// Leadership was offered to a node that does not answer. It may stand for election at any time, so this node has no lease
/// until there is another term, in which that order counts no more.
bool RaftCore::Impl::has_no_successor() const {
    if (broken || !leads() || moved_to == 0 || core.transfer != nullptr) return false;
    return answered(moved_to) <= moved_ms && host.now_ms() - moved_ms > 2 * times.election_ms;
}

void RaftCore::Impl::deliver(NodeId from, RaftMessage& message) {
    const std::string address = std::to_string(from);
    raft_message raw{};
    raw.server_id = from;
    raw.server_address = address.c_str();
    const bool current = message.term == core.current_term;
    switch (message.kind) {
        case Kind::append: {
            const uint64_t conflict = guards.rollback ? first_conflict(message) : 0;
            if (conflict > committed && changes.lower_bound(conflict) != changes.end()) begin_without(conflict);
            if (message.term >= core.current_term) {
                if (compared_term != message.term) compared = 0;
                compared_term = message.term;
                leader_ms = message.sent_ms;
            }
            raw.type = RAFT_IO_APPEND_ENTRIES;
            raw.append_entries.term = message.term;
            raw.append_entries.prev_log_index = message.index;
            raw.append_entries.prev_log_term = message.index_term;
            raw.append_entries.leader_commit = message.commit;
            deliver_entries(raw, message);
            message.batch.committed = message.commit;
            given = &message.batch;
            asked_term = message.index_term;
            comparing = message.index + message.batch.entries.size();
            break;
        }
        case Kind::appended:
        case Kind::rejected:
            if (current && leads()) {
                answered_ms[from] = std::max(answered_ms[from], message.sent_ms);
                // What is on this disk does not count before the barrier is: libraft would count it wrongly.
                if (guards.barrier && (barrier == 0 || core.last_stored < barrier)) return take_note_of(from);
            }
            raw.type = RAFT_IO_APPEND_ENTRIES_RESULT;
            raw.append_entries_result.last_log_index = message.index;
            if (message.kind == Kind::rejected) {
                if (skip_ahead(from, message)) return;
                deliver_rejection(raw, message);
            }
            raw.append_entries_result.term = message.term;
            break;
        case Kind::vote:
            if (!message.by_order && host.now_ms() < quiet_until_ms) return;
            stand_soon_before(message);
            // libraft votes twice for the one that leadership is moved to.
            if (!message.pre_vote && current && core.voted_for != 0 && core.voted_for != from) return;
            raw.type = RAFT_IO_REQUEST_VOTE;
            raw.request_vote = {.term = message.term,
                                .candidate_id = from,
                                .last_log_index = message.index,
                                .last_log_term = message.index_term,
                                .disrupt_leader = message.by_order,
                                .pre_vote = message.pre_vote};
            break;
        case Kind::voted:
            raw.type = RAFT_IO_REQUEST_VOTE_RESULT;
            raw.request_vote_result = {.term = message.term,
                                       .vote_granted = message.granted,
                                       .pre_vote = message.pre_vote ? raft_tribool_true : raft_tribool_false};
            break;
        case Kind::stand:
            raw.type = RAFT_IO_TIMEOUT_NOW;
            raw.timeout_now = {
                .term = message.term, .last_log_index = message.index, .last_log_term = message.index_term};
            break;
        case Kind::needs_copy:
            // libraft never learns of it: a copy is made while there is no core.
            if (message.term >= core.current_term) host.needs_copy(from);
            return;
        case Kind::replicated: return;
    }
    if (message.kind == Kind::vote)
        answer_as_voter(raw);
    else
        on_message(&io, &raw);
    given = nullptr;
    comparing = 0;
}

void RaftCore::received(NodeId from, RaftMessage message) {
    Impl& m = *impl_;
    if (m.broken || from == 0 || from == m.self) return;
    if (m.must_wait(message)) return m.hold(from, std::move(message));
    m.deliver(from, message);
    m.settle();
}

// ---------------------------------------------------------------------------------------------------- after each call

/// libraft still reads a request when it has called `io`, so the answers to it are given here.
void RaftCore::Impl::settle() {
    bool again = true;
    while (again && !broken) {
        for (const Sent& s : std::exchange(sent, {}))
            if (s.done != nullptr) s.done(s.request, 0);
        for (const Get& get : std::exchange(gets, {}))
            get.done(get.request, make_snapshot(), 0);
        for (const auto& [node, index] : std::exchange(next_for, {})) {
            const unsigned place = place_of(node);
            if (!leads() || place == core.configuration.n) continue;
            raft_progress& progress = core.leader_state.progress[place];
            if (progress.state == PIPELINE) progress.next_index = std::min<raft_index>(progress.next_index, index);
        }
        if (core.transfer != nullptr) moved_ms = host.now_ms();
        if (core.state == RAFT_UNAVAILABLE) {
            broken = true;
            host.broken(make_error(Code::internal, "raft has stopped in term {}: {}", core.current_term, core.errmsg));
            return;
        }
        if (leads() && guards.barrier && barrier_term != core.current_term) {
            auto* request = static_cast<struct raft_barrier*>(raft_calloc(1, sizeof(struct raft_barrier)));
            INVARIANT(request != nullptr, "there is memory");
            const uint64_t index = end_index();
            if (raft_barrier(&core, request, [](struct raft_barrier* r, int) { raft_free(r); }) == 0) {
                barrier = index;
                barrier_term = narrow<uint32_t>(core.current_term);
                leads_since_ms = host.now_ms();
            } else {
                raft_free(request);  // leadership is being moved already: again with the next tick
            }
        }
        if (!leads()) barrier = barrier_term = 0;
        again = !sent.empty() || !gets.empty();
    }
    if (core.commit_index > committed) {
        committed = core.commit_index;
        host.committed(committed);
    }
    RaftRole now{.term = narrow<uint32_t>(core.current_term), .leads = leads()};
    if (leads()) now.leader = self;
    if (core.state == RAFT_FOLLOWER) now.leader = narrow<NodeId>(core.follower_state.current_leader.id);
    if (now == told) return;
    if (now.term != told.term) {
        answered_ms.clear();
        moved_to = 0;
    }
    told = now;
    host.role_changed(now);
}

/// A follower answers when it has written. The leader would take a slow disk for a dead node.
void RaftCore::Impl::answer_early() {
    const auto leader = narrow<NodeId>(core.state == RAFT_FOLLOWER ? core.follower_state.current_leader.id : 0);
    if (leader == 0 || compared_term != core.current_term || !guards.early) return;
    const RaftMessage answer{.kind = Kind::appended,
                             .term = compared_term,
                             .index = std::min<uint64_t>(core.last_stored, compared),
                             .sent_ms = leader_ms};
    host.send(leader, answer, 0);
}

void RaftCore::tick() {
    Impl& m = *impl_;
    if (m.broken) return;
    if (!m.appends.empty() && !m.leads()) return m.answer_early();
    // libraft counts entries, of which a second may bring three or 50,000: it is told to save the place when it is time.
    const bool is_time = m.host.now_ms() - m.start_ms >= m.times.start_every_ms;
    raft_set_snapshot_threshold(&m.core, is_time ? 1 : NEVER);
    m.forget_order();
    m.on_tick(&m.io);
    m.settle();
    if (m.has_no_successor()) resign();
}

void RaftCore::stored(uint64_t index) {
    Impl& m = *impl_;
    while (!m.broken && !m.appends.empty() && m.appends.front().last_index <= index) {
        const Impl::Append append = m.appends.front();
        m.appends.pop_front();
        if (m.core.state == RAFT_FOLLOWER) m.compared = std::max(m.compared, append.last_index);
        append.done(append.request, 0);
        m.settle();
    }
    m.release_held();
}

/// As libraft does itself when it hears from no majority.
void RaftCore::resign() {
    Impl& m = *impl_;
    if (m.broken || !m.leads()) return;
    convertToFollower(&m.core);
    m.settle();
}

void RaftCore::start_saved() {
    Impl& m = *impl_;
    if (m.saving == nullptr || m.broken) return;
    m.saved(std::exchange(m.saving, nullptr), 0);
    m.settle();
}

void RaftCore::ready_for(NodeId node) {
    Impl& m = *impl_;
    const unsigned place = m.place_of(node);
    if (m.broken || !m.leads() || place == m.core.configuration.n) return;
    m.core.leader_state.progress[place].last_send = 0;
    (void)replicationProgress(&m.core, place);
    m.settle();
}

}  // namespace belfry::cluster
