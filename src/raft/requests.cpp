#include "base/bytes.h"
#include "raft/core_impl.h"

namespace belfry::cluster {

namespace {

Error not_leading() {
    return make_error(Code::unavailable, "this node is not the leader");
}

template <typename Request>
Request* new_request(void* of) {
    auto* out = static_cast<Request*>(raft_calloc(1, sizeof(Request)));
    INVARIANT(out != nullptr, "there is memory");
    out->data = of;
    return out;
}

size_t voters_of(const raft_configuration& configuration) {
    size_t count = 0;
    for (unsigned i = 0; i < configuration.n; ++i)
        count += configuration.servers[i].role == RAFT_VOTER ? 1 : 0;
    return count;
}

}  // namespace

Result<uint64_t> RaftCore::propose(EntryBatch batch) {
    Impl& m = *impl_;
    if (m.broken || !m.leads()) return not_leading();
    const uint64_t first_index = m.next_index;
    batch.first_index = first_index;
    std::vector<raft_buffer> indexes(batch.entries.size());
    for (size_t i = 0; i < indexes.size(); ++i) {
        auto* index = static_cast<uint64_t*>(raft_malloc(sizeof(uint64_t)));
        INVARIANT(index != nullptr, "there is memory");
        *index = first_index + i;
        indexes[i] = {index, sizeof *index};
    }
    auto* request = new_request<struct raft_apply>(nullptr);
    m.given = &batch;
    const int refused = ::raft_apply(&m.core, request, indexes.data(), static_cast<unsigned>(indexes.size()),
                                     [](struct raft_apply* r, int, void*) { raft_free(r); });
    m.given = nullptr;
    if (refused != 0) {
        raft_free(request);
        for (const raft_buffer& index : indexes)
            raft_free(index.base);
        return make_error(Code::unavailable, "a leadership transfer is in progress");
    }
    m.settle();
    return first_index;
}

Status RaftCore::change_member(NodeId node, Change change) {
    Impl& m = *impl_;
    if (m.broken || !m.leads() || m.core.transfer != nullptr) return not_leading();
    const raft_configuration& now = m.core.configuration;
    const unsigned place = m.place_of(node);
    const bool known = place < now.n;
    if (change != Change::name && !known) return make_error(Code::not_found, "node {} is not a member", node);
    if (change == Change::name && now.n >= RAFT_MEMBERS_MAX)
        return make_error(Code::exhausted, "the limit of {} members is reached", RAFT_MEMBERS_MAX);
    const int role = known ? now.servers[place].role : RAFT_SPARE;
    if ((change == Change::name && known) || (change == Change::follow && role == RAFT_STANDBY) ||
        (change == Change::vote && role == RAFT_VOTER))
        return make_error(Code::conflict, "node {} already has that role", node);
    if (change == Change::remove && node == m.self)
        return make_error(Code::conflict, "node {} is the leader: transfer leadership first", node);
    // It would stay with the last entries of a leader that is lost, refuse the others for having less, and never stand itself.
    if (change == Change::follow && role == RAFT_VOTER)
        return make_error(Code::conflict, "node {} is a voter and can only be removed", node);
    if (change == Change::remove && role == RAFT_VOTER && voters_of(now) == 3)
        return make_error(
            Code::conflict,
            "a cluster of two voters cannot tolerate a failure: add another node before removing this one");
    bool stored = settled() && m.core.configuration_uncommitted_index == 0 && m.core.leader_state.promotee_id == 0;
    for (unsigned i = 0; i < now.n && m.guards.pace; ++i)
        stored = stored && (now.servers[i].role != RAFT_VOTER ||
                            m.core.leader_state.progress[i].match_index >= m.core.configuration_index ||
                            m.has_been_silent(narrow<NodeId>(now.servers[i].id)));
    if (!stored) return make_error(Code::try_again, "not all voters have stored the last membership change");

    auto* request = new_request<raft_change>(&m);
    const raft_change_cb done = [](struct raft_change* r, int status) {
        Impl& impl = *static_cast<Impl*>(r->data);
        raft_free(r);
        impl.host.change_done(status == 0
                                  ? Status()
                                  : make_error(status == RAFT_NOCONNECTION ? Code::try_again : Code::unavailable,
                                               "membership change failed: {}", raft_strerror(status)));
    };
    int refused = 0;
    switch (change) {
        case Change::name: refused = raft_add(&m.core, request, node, std::to_string(node).c_str(), done); break;
        case Change::follow: refused = raft_assign(&m.core, request, node, RAFT_STANDBY, done); break;
        case Change::vote: refused = raft_assign(&m.core, request, node, RAFT_VOTER, done); break;
        case Change::remove: refused = raft_remove(&m.core, request, node, done); break;
    }
    if (refused != 0) {
        raft_free(request);
        return make_error(Code::try_again, "membership cannot be changed now: {}", raft_strerror(refused));
    }
    m.settle();
    return {};
}

bool RaftCore::Impl::has_been_silent(NodeId node) const {
    return host.now_ms() - std::max(answered(node), leads_since_ms) > times.lost_ms;
}

Status RaftCore::move_leadership(NodeId to) {
    Impl& m = *impl_;
    if (m.broken || !settled()) return not_leading();
    const raft_configuration& now = m.core.configuration;
    if (to == 0 && voters_of(now) < 2)
        return make_error(Code::not_found, "cannot transfer leadership: no other node is a voter");
    if (to != 0 && m.place_of(to) == now.n)
        return make_error(Code::not_found, "cannot transfer leadership: node {} is not a member", to);
    if (to != 0 && now.servers[m.place_of(to)].role != RAFT_VOTER)
        return make_error(Code::not_found, "cannot transfer leadership: node {} is not a voter", to);
    if (m.core.transfer != nullptr) return make_error(Code::try_again, "a leadership transfer is in progress");
    auto* request = new_request<struct raft_transfer>(nullptr);
    const int refused = ::raft_transfer(&m.core, request, to, [](struct raft_transfer* r) { raft_free(r); });
    if (refused != 0) {
        raft_free(request);
        return make_error(refused == RAFT_NOTLEADER ? Code::try_again : Code::not_found,
                          "cannot transfer leadership to node {}: {}", to, raft_strerror(refused));
    }
    if (m.core.transfer != nullptr) m.moved_to = narrow<NodeId>(m.core.transfer->id);
    m.settle();
    return {};
}

RaftRole RaftCore::role() const {
    return impl_->told;
}

bool RaftCore::settled() const {
    const Impl& m = *impl_;
    return m.leads() && m.barrier != 0 && m.core.commit_index >= m.barrier;
}

uint64_t RaftCore::last_index() const {
    return impl_->next_index - 1;
}

uint64_t RaftCore::committed_index() const {
    return impl_->committed;
}

RaftStart RaftCore::place_at(uint64_t index) const {
    return impl_->place_at(index);
}

RaftMembers RaftCore::members() const {
    return to_members(impl_->core.configuration);
}

int64_t RaftCore::lease_until_ms() const {
    const Impl& m = *impl_;
    if (m.broken || !m.leads() || m.core.transfer != nullptr) return 0;
    // The order to stand for election may still be on its way.
    if (m.moved_to != 0 && m.answered(m.moved_to) <= m.moved_ms) return 0;
    std::vector<int64_t> heard;
    for (unsigned i = 0; i < m.core.configuration.n; ++i) {
        const raft_server& server = m.core.configuration.servers[i];
        if (server.role != RAFT_VOTER) continue;
        heard.push_back(server.id == m.self ? m.host.now_ms() : m.answered(narrow<NodeId>(server.id)));
    }
    if (heard.empty()) return 0;
    const auto majority = heard.begin() + static_cast<std::ptrdiff_t>(heard.size() / 2);
    std::nth_element(heard.begin(), majority, heard.end(), std::greater<>());
    // Clocks run at slightly different speeds.
    return *majority == 0 ? 0 : *majority + m.times.election_ms * 4 / 5;
}

std::vector<RaftCore::Peer> RaftCore::peers() const {
    const Impl& m = *impl_;
    std::vector<Peer> out;
    for (unsigned i = 0; m.leads() && i < m.core.configuration.n; ++i) {
        const auto node = narrow<NodeId>(m.core.configuration.servers[i].id);
        if (node == m.self) continue;
        out.push_back({.node = node,
                       .stored_index = m.core.leader_state.progress[i].match_index,
                       .answered_ms = m.answered(node)});
    }
    return out;
}

}  // namespace belfry::cluster
