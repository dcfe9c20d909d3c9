#include "capture/tracker_traffic.h"

#include "base/hash.h"
#include "capture/endpoint.h"

#include <sys/socket.h>

namespace belfry::capture {
namespace {

/// Idle connections get a row at this interval, so that they appear in every query window. pxviews.peer_totals relies on it.
constexpr int64_t IDLE_ROW_INTERVAL_NS = 30'000'000'000;
/// The counters of a peer without connections restart from zero after this time.
constexpr int64_t PEER_RETENTION_NS = 600'000'000'000;

/// Nothing but the ports shows the role of an unparsed TCP connection that predates capture.
Role likely_role(const Connection& connection) {
    constexpr uint16_t EPHEMERAL_PORT_MIN = 32768;  // Linux's default
    const bool is_local_ephemeral = connection.local.endpoint.port >= EPHEMERAL_PORT_MIN;
    const bool is_unparsed = connection.transport == Transport::stream && connection.wire.conversation.finished();
    if (connection.role() != Role::unknown || !is_unparsed ||
        is_local_ephemeral == (connection.remote.endpoint.port >= EPHEMERAL_PORT_MIN))
        return connection.role();
    return is_local_ephemeral ? Role::client : Role::server;
}

PeerKey peer_key_of(const Connection& connection) {
    PeerKey key{.upid = connection.upid,
                .remote = normalized(connection.remote.endpoint),
                .role = likely_role(connection),
                .protocol = connection.protocol(),
                .encrypted = connection.encrypted()};
    if (key.role != Role::client) key.remote.port = 0;  // clients' ports are ephemeral
    return key;
}

}  // namespace

size_t TrafficWriter::KeyHash::operator()(const PeerKey& key) const {
    const std::string_view address(reinterpret_cast<const char*>(key.remote.address.data()), key.remote.address.size());
    return hash64(address, table::Uint128Hash()(key.upid) + key.remote.port);
}

TrafficWriter::TrafficWriter(table::RowSink& sink,
                             const TrackerCallbacks& callbacks,
                             TrackerStats& stats,
                             size_t memory_bytes_max)
    : sink_(sink), callbacks_(callbacks), stats_(stats), peers_max_(memory_bytes_max / PEER_BYTES) {}

void TrafficWriter::report(Connection& connection, int64_t now_ns) {
    const Traffic traffic = std::exchange(connection.traffic, {});
    if (connection.plaintext) note_plaintext(connection.upid, now_ns);
    if (traffic.empty() && connection.counted_as) return;
    const bool is_tcp = connection.transport == Transport::stream && connection.remote.endpoint.family != AF_UNIX;
    if (is_tcp && !traffic.empty()) write_tcp_row(connection, traffic, now_ns);
    if (is_tcp && callbacks_.on_unseen_traffic) report_unseen(connection, traffic);

    const PeerKey key = peer_key_of(connection);
    if (peers_.size() >= peers_max_ && !peers_.contains(key)) {
        ++stats_.dropped_conn_stats;
        return;
    }
    Peer& peer = peers_.try_emplace(key, Peer{.since_ns = now_ns}).first->second;
    if (!connection.counted_as) {
        connection.counted_as = key;
        ++peer.opened;
        ++peer.active;
    } else if (connection.active_as != key) {
        deactivate(connection);
        ++peer.active;
    }
    connection.active_as = key;
    peer.sent_bytes += traffic.sent_bytes;
    peer.received_bytes += traffic.received_bytes;
    peer.changed = true;
}

void TrafficWriter::note_plaintext(const table::Uint128& upid, int64_t now_ns) {
    if (plaintext_ns_.size() < peers_max_ || plaintext_ns_.contains(upid)) plaintext_ns_[upid] = now_ns;
}

void TrafficWriter::report_unseen(const Connection& connection, const Traffic& traffic) {
    const Protocol protocol = connection.protocol();
    const table::Uint128 remote_upid = connection.end ? connection.end->other.upid : table::Uint128{};
    const bool is_traced = protocol == Protocol::tls && !connection.plaintext &&
                           (plaintext_ns_.contains(connection.upid) || plaintext_ns_.contains(remote_upid));
    const Role role = likely_role(connection);
    // Until both sides have sent something, the protocol may just not be inferred yet.
    const bool is_unparsed =
        !is_traced && role != Role::unknown && (protocol == Protocol::unknown || protocol == Protocol::tls) &&
        (connection.wire.conversation.finished() || (traffic.sent_bytes > 0 && traffic.received_bytes > 0));
    const UnseenTraffic unseen{.unparsed_bytes = is_unparsed ? traffic.sent_bytes + traffic.received_bytes : 0,
                               .is_encrypted = protocol == Protocol::tls && !connection.plaintext,
                               .gaps = traffic.gaps};
    if (unseen.unparsed_bytes == 0 && unseen.gaps == 0) return;
    callbacks_.on_unseen_traffic({.upid = connection.upid,
                                  .role = role,
                                  .protocol = protocol,
                                  .remote = connection.remote.endpoint,
                                  .netns_inode = connection.netns_inode,
                                  .remote_upid = remote_upid},
                                 unseen);
}

void TrafficWriter::report_closed(Connection& connection, int64_t now_ns) {
    report(connection, now_ns);
    if (!connection.counted_as) return;
    Peer& peer = peers_.at(*connection.counted_as);  // a peer with open connections does not expire
    ++peer.closed;
    peer.changed = true;
    deactivate(connection);
}

void TrafficWriter::deactivate(const Connection& connection) {
    Peer& peer = peers_.at(connection.active_as);
    --peer.active;
    peer.changed = true;
}

void TrafficWriter::flush(int64_t now_ns) {
    std::erase_if(plaintext_ns_, [&](const auto& entry) { return now_ns - entry.second >= PEER_RETENTION_NS; });
    const bool is_crowded = peers_.size() > peers_max_ / 2;
    for (auto at = peers_.begin(); at != peers_.end();) {
        Peer& peer = at->second;
        const bool is_active = peer.active > 0 || peer.opened > peer.closed;
        const int64_t idle_ns = now_ns - peer.written_ns;
        const bool changed = std::exchange(peer.changed, false);
        if (changed || (is_active && idle_ns >= IDLE_ROW_INTERVAL_NS)) {
            write_peer_row(at->first, peer, now_ns);
            peer.written_ns = now_ns;
        }
        const bool expired = !is_active && !changed && (is_crowded || idle_ns >= PEER_RETENTION_NS);
        at = expired ? peers_.erase(at) : std::next(at);
    }
}

void TrafficWriter::finish(int64_t now_ns) {
    constexpr int64_t AFTER_LAST_ROW_NS = 1'000'000;  // scripts order the rows by their millisecond
    for (auto [key, peer] : peers_)
        if (std::exchange(peer.active, 0) > 0) write_peer_row(key, peer, now_ns + AFTER_LAST_ROW_NS);
}

size_t TrafficWriter::memory_bytes() const {
    return peers_.size() * PEER_BYTES;
}

void TrafficWriter::write_tcp_row(const Connection& connection, const Traffic& traffic, int64_t now_ns) {
    const table::Cell row[] = {now_ns,
                               connection.upid,
                               std::string_view(connection.local.address),
                               int64_t{connection.local.endpoint.port},
                               std::string_view(connection.remote.address),
                               int64_t{connection.remote.endpoint.port},
                               static_cast<int64_t>(traffic.sent_bytes),
                               static_cast<int64_t>(traffic.received_bytes),
                               static_cast<int64_t>(traffic.retransmits)};
    sink_.append(table::TableId::tcp_stats_events, row);
}

void TrafficWriter::write_peer_row(const PeerKey& key, const Peer& peer, int64_t now_ns) {
    const std::string address = address_text(key.remote);
    const table::Cell row[] = {now_ns,
                               key.upid,
                               std::string_view(address),
                               int64_t{key.remote.port},
                               static_cast<int64_t>(key.role),
                               int64_t{key.remote.family},
                               static_cast<int64_t>(key.protocol),
                               int64_t{key.encrypted},
                               peer.opened,
                               peer.closed,
                               peer.active,
                               static_cast<int64_t>(peer.sent_bytes),
                               static_cast<int64_t>(peer.received_bytes),
                               peer.since_ns};
    sink_.append(table::TableId::conn_stats, row);
}

}  // namespace belfry::capture
