#include "base/bytes.h"
#include "raft/core_impl.h"

// Exported by the static library, though its header does not have it.
// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int configurationDecode(const struct raft_buffer* bytes, struct raft_configuration* out);

namespace belfry::cluster {

namespace {

using journal::LogEntry;

/// Memory that libraft frees.
void* give(std::string_view bytes) {
    void* out = raft_malloc(std::max<size_t>(bytes.size(), 8));
    INVARIANT(out != nullptr, "there is memory");
    if (!bytes.empty()) std::memcpy(out, bytes.data(), bytes.size());
    return out;
}

raft_buffer encode(const RaftMembers& members) {
    raft_configuration configuration = to_configuration(members);
    raft_buffer out{};
    INVARIANT(raft_configuration_encode(&configuration, &out) == 0, "there is memory");
    raft_configuration_close(&configuration);
    return out;
}

unsigned short type_of(uint32_t flags) {
    return (flags & journal::MEMBERS_BLOCK) != 0   ? RAFT_CHANGE
           : (flags & journal::BARRIER_BLOCK) != 0 ? RAFT_BARRIER
                                                   : RAFT_COMMAND;
}

/// What the core keeps of an entry: its index, or the members.
raft_buffer keep(uint32_t flags, uint64_t index, const RaftMembers& members) {
    if ((flags & journal::MEMBERS_BLOCK) != 0) return encode(members);
    return {give({reinterpret_cast<const char*>(&index), sizeof index}), sizeof index};
}

}  // namespace

raft_configuration to_configuration(const RaftMembers& members) {
    raft_configuration out;
    raft_configuration_init(&out);
    for (const RaftMember& member : members) {
        const int role = member.votes ? RAFT_VOTER : member.follows ? RAFT_STANDBY : RAFT_SPARE;
        // An address can never be changed, so it is the number again.
        INVARIANT(raft_configuration_add(&out, member.node, std::to_string(member.node).c_str(), role) == 0,
                  "nodes are named once");
    }
    return out;
}

RaftMembers to_members(const raft_configuration& configuration) {
    RaftMembers out;
    for (unsigned i = 0; i < configuration.n; ++i) {
        const raft_server& server = configuration.servers[i];
        out.push_back({.node = narrow<NodeId>(server.id),
                       .votes = server.role == RAFT_VOTER,
                       .follows = server.role != RAFT_SPARE});
    }
    return out;
}

/// Entries of a message in the form that libraft takes over: all their bytes in one block.
void RaftCore::Impl::deliver_entries(raft_message& raw, RaftMessage& message) {
    const size_t count = message.batch.entries.size();
    raw.append_entries.n_entries = static_cast<unsigned>(count);
    raw.append_entries.entries = nullptr;
    if (count == 0) return;
    auto* entries = static_cast<raft_entry*>(raft_calloc(count, sizeof(raft_entry)));
    INVARIANT(entries != nullptr, "there is memory");
    std::string bytes;
    bytes.reserve(count * sizeof(uint64_t));
    for (size_t i = 0; i < count; ++i) {
        const LogEntry& entry = message.batch.entries[i];
        entries[i].term = entry.term;
        entries[i].type = type_of(entry.flags);
        entries[i].buf.base = nullptr;
        entries[i].buf.len = sizeof(uint64_t);
        if (entries[i].type != RAFT_CHANGE) {
            put_le<uint64_t>(bytes, message.batch.first_index + i);
            continue;
        }
        const raft_buffer members = encode(decode_members(entry.body).value());  // `received` has checked it
        bytes.append(static_cast<const char*>(members.base), members.len);       // a multiple of 8
        entries[i].buf.len = members.len;
        raft_free(members.base);
    }
    auto* block = static_cast<char*>(give(bytes));
    size_t at = 0;
    for (size_t i = 0; i < count; ++i) {
        entries[i].buf.base = block + at;
        entries[i].batch = block;
        at += entries[i].buf.len;
    }
    raw.append_entries.entries = entries;
}

/// Always one: libraft takes a log that begins with entry 1 for one that every node has from its birth.
raft_snapshot* RaftCore::Impl::make_snapshot() const {
    auto* out = static_cast<raft_snapshot*>(raft_calloc(1, sizeof(raft_snapshot)));
    INVARIANT(out != nullptr, "there is memory");
    out->index = start.index;
    out->term = start.term;
    out->configuration = to_configuration(start.members);
    out->configuration_index = start.members_index;
    out->bufs = static_cast<raft_buffer*>(give(std::string(sizeof(raft_buffer), '\0')));
    out->n_bufs = 1;
    out->bufs[0] = {give({}), 8};
    return out;
}

int RaftCore::Impl::load(
    raft_term* t, raft_id* v, raft_snapshot** snapshot, raft_index* first, raft_entry** entries, size_t* count) {
    *t = term;
    *v = vote;
    *snapshot = make_snapshot();
    *first = loading->first_index;
    *count = loading->entries.size();
    *entries = nullptr;
    if (*count == 0) return 0;
    *entries = static_cast<raft_entry*>(raft_calloc(*count, sizeof(raft_entry)));
    INVARIANT(*entries != nullptr, "there is memory");
    for (size_t i = 0; i < *count; ++i) {
        const RaftMemory::Entry& entry = loading->entries[i];
        (*entries)[i].term = entry.term;
        (*entries)[i].type = type_of(entry.flags);
        (*entries)[i].buf = keep(entry.flags, loading->first_index + i, entry.members);
    }
    return 0;
}

int RaftCore::Impl::append(raft_io_append* request, const raft_entry* entries, unsigned count, raft_io_append_cb done) {
    EntryBatch batch{.first_index = next_index, .entries = {}, .offsets = {}, .bodies = nullptr};
    std::string own_bodies;
    const bool is_given =
        given != nullptr && given->first_index <= next_index && next_index + count <= given->end_index();
    for (unsigned i = 0; i < count; ++i) {
        const raft_entry& raw = entries[i];
        const uint64_t index = next_index + i;
        LogEntry entry;
        if (is_given) {
            entry = given->entries[index - given->first_index];
        } else if (raw.type == RAFT_CHANGE) {
            raft_configuration configuration;
            raft_configuration_init(&configuration);
            INVARIANT(configurationDecode(&raw.buf, &configuration) == 0, "libraft has just encoded it");
            own_bodies = encode_members(to_members(configuration));
            raft_configuration_close(&configuration);
            entry.flags = journal::MEMBERS_BLOCK;
        } else {
            INVARIANT(raw.type == RAFT_BARRIER, "the bodies of records are at hand when they are appended");
            entry.flags = journal::BARRIER_BLOCK;
        }
        entry.term = narrow<uint32_t>(raw.term);
        uint64_t named = index;
        if (raw.type == RAFT_COMMAND) std::memcpy(&named, raw.buf.base, sizeof named);
        INVARIANT(named == index && raw.type == type_of(entry.flags), "an entry gets the index that it was made for");
        batch.entries.push_back(entry);
    }
    if (is_given) {
        batch.bodies = given->bodies;
        batch.committed = given->committed;
        if (!given->offsets.empty()) {
            const auto first = given->offsets.begin() + static_cast<std::ptrdiff_t>(next_index - given->first_index);
            batch.offsets.assign(first, first + count);
        }
    } else {
        INVARIANT(count == 1, "the core makes barriers and members one by one");
        batch.bodies = std::make_shared<const std::string>(std::move(own_bodies));
        batch.entries[0].body = *batch.bodies;
    }
    for (unsigned i = 0; i < count; ++i)
        if ((batch.entries[i].flags & journal::MEMBERS_BLOCK) != 0)
            changes[next_index + i] = decode_members(batch.entries[i].body).value();
    next_index += count;
    appends.push_back({request, done, next_index - 1});
    host.store(std::move(batch));
    return 0;
}

void RaftCore::Impl::cut(uint64_t index) {
    next_index = index;
    changes.erase(changes.lower_bound(index), changes.end());
    host.cut_from(index);
}

/// libraft sends all that it has from a point on in one message. Here it goes in pieces, as many as the node can take.
void RaftCore::Impl::send_entries(NodeId to, const raft_append_entries& entries) {
    const unsigned place = place_of(to);
    // While it is not known where the two logs part, one piece is enough.
    const bool probes = leads() && place < core.configuration.n && core.leader_state.progress[place].state == PROBE;
    RaftMessage message{.kind = RaftMessage::Kind::append,
                        .term = narrow<uint32_t>(entries.term),
                        .index_term = narrow<uint32_t>(entries.prev_log_term),
                        .index = entries.prev_log_index,
                        .sent_ms = host.now_ms()};
    size_t done = 0;
    bool gone = false;
    while (done < entries.n_entries && !gone && !(probes && done > 0)) {
        const size_t left = entries.n_entries - done;
        const size_t count = host.piece(to, message.index + 1, left);
        gone = count == Host::GONE;
        if (count == 0 || gone) break;
        // A follower takes what it has for committed as far as this says, be it from this leader or not.
        message.commit =
            guards.commit ? std::min<uint64_t>(entries.leader_commit, message.index + count) : entries.leader_commit;
        host.send(to, message, count);
        done += count;
        message.index += count;
        message.index_term = narrow<uint32_t>(entries.entries[done - 1].term);
    }
    if (done == 0) {
        message.commit = std::min<uint64_t>(entries.leader_commit, message.index);
        host.send(to, message, 0);
    }
    if (gone) {
        message.kind = RaftMessage::Kind::needs_copy;
        host.send(to, message, 0);
    }
    if (done < entries.n_entries) {
        const auto [at, added] = next_for.try_emplace(to, message.index + 1);
        at->second = std::min(at->second, message.index + 1);
    }
}

int RaftCore::Impl::send(raft_io_send* request, const raft_message& raw, raft_io_send_cb done) {
    sent.push_back({request, done});
    if (raw.server_id == 0 || raw.server_address == nullptr) return 0;  // a follower that forgot its leader
    const auto to = narrow<NodeId>(raw.server_id);
    RaftMessage out;
    switch (raw.type) {
        case RAFT_IO_APPEND_ENTRIES: send_entries(to, raw.append_entries); return 0;
        case RAFT_IO_APPEND_ENTRIES_RESULT: {
            const raft_append_entries_result& result = raw.append_entries_result;
            out.term = narrow<uint32_t>(result.term);
            out.sent_ms = leader_ms;
            out.index = result.last_log_index;
            if (result.rejected == 0) {
                out.kind = RaftMessage::Kind::appended;
                compared = std::max(compared, comparing);
                if (guards.ack) out.index = std::min(out.index, compared);
                break;
            }
            // The leader looks for the place where the logs part. It lies behind what is committed here, and before the
            // entries of later terms than the one asked for.
            out.kind = RaftMessage::Kind::rejected;
            out.commit = result.rejected;
            out.index = std::min<uint64_t>(out.index, result.rejected);
            while (out.index > core.commit_index && term_of(out.index) > asked_term)
                --out.index;
            out.index = std::max<uint64_t>(out.index, core.commit_index);
            out.index_term = term_of(out.index);
            break;
        }
        case RAFT_IO_REQUEST_VOTE:
            out.kind = RaftMessage::Kind::vote;
            out.term = narrow<uint32_t>(raw.request_vote.term);
            out.index = raw.request_vote.last_log_index;
            out.index_term = narrow<uint32_t>(raw.request_vote.last_log_term);
            out.pre_vote = raw.request_vote.pre_vote;
            out.by_order = raw.request_vote.disrupt_leader;
            break;
        case RAFT_IO_REQUEST_VOTE_RESULT:
            out.kind = RaftMessage::Kind::voted;
            out.term = narrow<uint32_t>(raw.request_vote_result.term);
            out.granted = raw.request_vote_result.vote_granted;
            out.pre_vote = raw.request_vote_result.pre_vote == raft_tribool_true;
            // One with a longer log, but of an older term, could not be elected otherwise: it asks for the next term only.
            if (!out.granted) out.term = std::max(out.term, narrow<uint32_t>(core.current_term));
            break;
        case RAFT_IO_INSTALL_SNAPSHOT:
            out.kind = RaftMessage::Kind::needs_copy;
            out.term = narrow<uint32_t>(raw.install_snapshot.term);
            out.index = raw.install_snapshot.last_index;
            out.index_term = narrow<uint32_t>(raw.install_snapshot.last_term);
            break;
        default:
            out.kind = RaftMessage::Kind::stand;
            out.term = narrow<uint32_t>(raw.timeout_now.term);
            out.index = raw.timeout_now.last_log_index;
            out.index_term = narrow<uint32_t>(raw.timeout_now.last_log_term);
            break;
    }
    host.send(to, out, 0);
    return 0;
}

int RaftCore::Impl::put_start(raft_io_snapshot_put* request,
                              const raft_snapshot& snapshot,
                              raft_io_snapshot_put_cb done) {
    start = place_at(snapshot.index);
    if (!guards.rollback) {  // libraft's own may hold members that are not committed
        start.members = to_members(snapshot.configuration);
        start.members_index = snapshot.configuration_index;
    }
    start_ms = host.now_ms();
    saving = request;
    saved = done;
    host.save_start(start);
    return 0;
}

void RaftCore::Impl::set_functions() {
    io.version = 1;
    io.impl = this;
    io.init = [](raft_io*, raft_id, const char*) { return 0; };
    io.close = [](raft_io* i, raft_io_close_cb done) {
        Impl& m = of(i);
        for (const Sent& s : std::exchange(m.sent, {}))
            if (s.done != nullptr) s.done(s.request, RAFT_CANCELED);
        for (const Get& get : std::exchange(m.gets, {}))
            get.done(get.request, nullptr, RAFT_CANCELED);
        // Newest first: each one cuts its entries off libraft's list.
        while (!m.appends.empty()) {
            const Append append = m.appends.back();
            m.appends.pop_back();
            append.done(append.request, RAFT_CANCELED);
        }
        if (m.saving != nullptr) m.saved(std::exchange(m.saving, nullptr), RAFT_CANCELED);
        done(i);
    };
    io.load = [](raft_io* i, raft_term* t, raft_id* v, raft_snapshot** s, raft_index* f, raft_entry** e, size_t* n) {
        return of(i).load(t, v, s, f, e, n);
    };
    io.start = [](raft_io* i, unsigned, raft_io_tick_cb tick, raft_io_recv_cb receive) {
        of(i).on_tick = tick;
        of(i).on_message = receive;
        return 0;
    };
    io.bootstrap = [](raft_io*, const raft_configuration*) { return RAFT_INVALID; };
    io.recover = [](raft_io*, const raft_configuration*) { return RAFT_INVALID; };
    io.set_term = [](raft_io* i, raft_term t) {
        Impl& m = of(i);
        m.term = narrow<uint32_t>(t);
        m.vote = 0;
        m.host.save_vote(m.term, 0);
        return 0;
    };
    io.set_vote = [](raft_io* i, raft_id node) {
        Impl& m = of(i);
        m.vote = narrow<NodeId>(node);
        m.host.save_vote(m.term, m.vote);
        return 0;
    };
    io.send = [](raft_io* i, raft_io_send* request, const raft_message* message, raft_io_send_cb done) {
        return of(i).send(request, *message, done);
    };
    io.append = [](raft_io* i, raft_io_append* request, const raft_entry* e, unsigned n, raft_io_append_cb done) {
        return of(i).append(request, e, n, done);
    };
    io.truncate = [](raft_io* i, raft_index index) {
        of(i).cut(index);
        return 0;
    };
    io.snapshot_put = [](raft_io* i, unsigned, raft_io_snapshot_put* request, const raft_snapshot* s,
                         raft_io_snapshot_put_cb done) { return of(i).put_start(request, *s, done); };
    io.snapshot_get = [](raft_io* i, raft_io_snapshot_get* request, raft_io_snapshot_get_cb done) {
        of(i).gets.push_back({request, done});
        return 0;
    };
    io.time = [](raft_io* i) { return static_cast<raft_time>(of(i).host.now_ms()); };
    io.random = [](raft_io* i, int from, int to) {
        uint64_t& x = of(i).random;
        x ^= x << 13;
        x ^= x >> 7;
        x ^= x << 17;
        return from + static_cast<int>(x % static_cast<uint64_t>(to - from + 1));
    };
    fsm.version = 1;
    fsm.data = this;
    // The host learns what is committed by its index. Here is nothing to do, and nothing that could fail.
    fsm.apply = [](raft_fsm*, const raft_buffer*, void** result) {
        *result = nullptr;
        return 0;
    };
    fsm.snapshot = [](raft_fsm*, raft_buffer** buffers, unsigned* count) {
        *buffers = static_cast<raft_buffer*>(give(std::string(sizeof(raft_buffer), '\0')));
        **buffers = {give({}), 8};
        *count = 1;
        return 0;
    };
    fsm.restore = [](raft_fsm*, raft_buffer* buffer) {
        raft_free(buffer->base);
        return 0;
    };
}

}  // namespace belfry::cluster
