#include "capture/socket_pairs.h"

#include "base/hash.h"
#include "capture/endpoint.h"

#include <sys/socket.h>

namespace belfry::capture {
namespace {

constexpr int64_t QUERY_WAIT_NS = 10'000'000'000;  // as long as a resolver's timeout

uint64_t key_of_endpoints(const Endpoint& from, const Endpoint& to, uint64_t netns_inode) {
    static_assert(std::has_unique_object_representations_v<Endpoint>);
    const Endpoint both[] = {from, to};
    return hash64({reinterpret_cast<const char*>(both), sizeof both}, is_loopback(from) ? netns_inode : 0);
}

uint64_t key_of_sequences(uint32_t sent, uint32_t received) {
    return uint64_t{sent} << 32 | received;
}

}  // namespace

void SocketEnd::publish() const {
    if (const auto peer = other_end.lock(); peer && peer->other_end.lock().get() == this) peer->other = own;
}

void SocketPairs::add_stream(const std::shared_ptr<SocketEnd>& end, const SocketEvent& event) {
    const auto [received, sent] = event.initial_sequences;
    const bool is_new = event.kind == SocketEvent::Kind::open;
    end->is_accepted = is_new && event.role == Role::server;
    // The address is for Unix sockets and MPTCP. A closed server socket with it belongs to an earlier connection.
    auto other = find(key_of_endpoints(event.remote, event.local, event.netns_inode));
    if (other != waiting_.end() && is_new && other->second.end->is_closed && other->second.role != Role::client)
        other = waiting_.end();
    // Whether the SYN counts as an acknowledged byte depends on the role and on Fast Open.
    for (uint32_t syns = 0; syns < 4 && other == waiting_.end() && key_of_sequences(sent, received) != 0; ++syns)
        other = find(key_of_sequences(received - (syns & 1), sent + (syns >> 1)));
    if (other != waiting_.end()) return pair(end, other);
    // A TCP client is reported during the handshake, and a Unix client only when `connect` returns.
    if (end->is_accepted && event.local.family != AF_UNIX) return;
    const Keys keys = {key_of_endpoints(event.local, event.remote, event.netns_inode),
                       key_of_sequences(sent, received)};
    wait({end, keys, event.time_ns, event.role});
}

void SocketPairs::add_query(const std::shared_ptr<SocketEnd>& end, const SocketEvent& event) {
    if (const auto other = find(hash64(event.bytes, !event.sent)); other != waiting_.end()) {
        const bool is_forwarded = event.sent && other->second.end->own.upid == event.upid;
        if (!is_forwarded && event.time_ns - other->second.since_ns < (event.sent ? LATE_EVENT_NS : QUERY_WAIT_NS))
            return pair(end, other);
    }
    wait({end, {hash64(event.bytes, event.sent)}, event.time_ns});
}

SocketPairs::WaitingEnds::iterator SocketPairs::find(uint64_t key) {
    const auto found = index_.lower_bound({key, UINT64_MAX});
    return found != index_.end() && found->first.first == key ? found->second : waiting_.end();
}

void SocketPairs::pair(const std::shared_ptr<SocketEnd>& end, WaitingEnds::iterator other) {
    const std::shared_ptr<SocketEnd>& peer = other->second.end;
    end->other = peer->own;
    end->other_end = peer;
    peer->other = end->own;
    peer->other_end = end;
    remove(other);
}

void SocketPairs::wait(Waiting waiting) {
    if (waiting_.size() == WAITING_MAX) remove(waiting_.begin());
    const auto added = waiting_.emplace_hint(waiting_.end(), ++last_ticket_, std::move(waiting));
    for (const uint64_t key : added->second.keys)
        if (key != 0) index_[{key, last_ticket_}] = added;
}

void SocketPairs::remove(WaitingEnds::iterator waiting) {
    for (const uint64_t key : waiting->second.keys)
        index_.erase({key, waiting->first});
    waiting_.erase(waiting);
}

}  // namespace belfry::capture
