#include "capture/tracker.h"

#include "capture/endpoint.h"
#include "capture/tracker_rows.h"
#include "capture/tracker_traffic.h"

#include <sys/socket.h>

#include <list>
#include <map>
#include <system_error>

namespace belfry::capture {
namespace {

/// Long, because pooled connections have state that cannot be recovered: prepared statements and HPACK tables.
constexpr int64_t STREAM_IDLE_NS_MAX = 3'600'000'000'000;
constexpr int64_t DATAGRAM_IDLE_NS_MAX = 30'000'000'000;
/// A datagram socket is ignored if none of its first datagrams, from whatever peer, is of a known protocol.
constexpr uint32_t UNMATCHED_DATAGRAMS_MAX = 64;
constexpr size_t CONN_STATS_BUDGET_DIVISOR = 4;
/// Dormant connections leave this part of the budget to the others, so that requests can still be parsed.
constexpr size_t PARSING_BUDGET_DIVISOR = 4;
/// Beyond this part of the budget, datagram peers are evicted first. A DNS server has a new one for each query.
constexpr size_t PEER_BUDGET_DIVISOR = 8;
/// The nodes of the list and the index, the text of IPv6 addresses, and the socket's end.
constexpr size_t ENTRY_OVERHEAD_BYTES = 224 + sizeof(SocketEnd);

void update_endpoint(NamedEndpoint& named, const Endpoint& endpoint) {
    if (endpoint.family == 0 || endpoint == named.endpoint) return;
    const Endpoint plain = endpoint.family == AF_UNIX ? endpoint : normalized(endpoint);
    if (plain != named.endpoint) named = {.endpoint = plain, .address = address_text(plain)};
}

}  // namespace

struct ConnectionKey {
    uint64_t socket_id = 0;
    Endpoint peer;  // set only for the peers of a datagram socket

    [[nodiscard]] bool has_peer() const { return peer.family != 0; }
    bool operator<(const ConnectionKey& other) const {
        if (socket_id != other.socket_id) return socket_id < other.socket_id;
        return std::tie(peer.family, peer.port, peer.address) <
               std::tie(other.peer.family, other.peer.port, other.peer.address);
    }
};

/// A datagram socket has one entry per peer, and one without a peer for `ignored` and `unmatched_datagrams`.
struct TrackerEntry {
    ConnectionKey key;
    Connection connection;
    int64_t used_ns = 0;
    size_t memory_bytes = 0;
    bool ignored = false;
    bool dormant = false;                             // its parser state was released, and it has had no event since
    std::optional<uint32_t> unmatched_datagrams = 0;  // unset once a protocol has matched

    [[nodiscard]] bool is_connection() const { return connection.transport == Transport::stream || key.has_peer(); }
};

class Tracker::State {
  public:
    State(const CaptureConfig& config,
          table::RowSink& sink,
          TrackerCallbacks callbacks,
          std::span<const ProtocolSpec> specs)
        : sink_(sink),
          callbacks_(std::move(callbacks)),
          specs_(specs),
          options_{.body_bytes_max = config.body_bytes_max, .redact = config.redact},
          memory_bytes_max_(config.buffer_bytes_max),
          exchanges_(config, sink, callbacks_, stats_),
          traffic_(sink, callbacks_, stats_, config.buffer_bytes_max / CONN_STATS_BUDGET_DIVISOR) {
        options_.wants_values = &exchanges_.wants_values();
    }

    void on_event(const SocketEvent& event) {
        const bool is_stream = event.transport == Transport::stream;
        exchanges_.set_time(event.time_ns);
        switch (event.kind) {
            case SocketEvent::Kind::open:
                if (is_stream) on_open(event);
                break;
            case SocketEvent::Kind::data: is_stream ? on_stream_data(event) : on_datagram(event); break;
            case SocketEvent::Kind::close: on_close(event); break;
            case SocketEvent::Kind::connect_failed: is_stream ? on_connect_failed(event) : on_unreachable(event); break;
            case SocketEvent::Kind::retransmit: on_retransmit(event); break;
        }
        evict(event.time_ns);
        advance(event.time_ns);
    }

    void on_killed(const ProcessEvent& event) {
        exchanges_.set_time(event.time_ns);
        for (TrackerEntry& entry : entries_) {
            if (entry.connection.upid != event.upid || entry.connection.transport != Transport::stream) continue;
            fail_unanswered(entry.connection, true, event.time_ns);
            for_each_layer(entry.connection, &Conversation::close, event.time_ns);
            account(entry);
        }
    }

    void advance(int64_t now_ns) { exchanges_.write_deferred(now_ns); }

    void flush(int64_t now_ns) {
        exchanges_.set_time(now_ns);
        const int64_t last_drop_ns = callbacks_.last_drop_ns ? callbacks_.last_drop_ns() : 0;
        for (auto at = dormant_.begin(); at != dormant_.end();) {
            const auto entry = at++;
            // Only a dropped event can hide the close of a socket.
            if (now_ns - entry->used_ns >= STREAM_IDLE_NS_MAX && last_drop_ns >= entry->used_ns) {
                close(entry, now_ns);
            } else {
                traffic_.report(entry->connection, now_ns);
            }
        }
        expire(entries_, STREAM_IDLE_NS_MAX, now_ns);
        expire(peers_, DATAGRAM_IDLE_NS_MAX, now_ns);
        traffic_.flush(now_ns);
        evict(now_ns);
    }

    void finish(int64_t now_ns) {
        flush(now_ns);
        traffic_.finish(now_ns);
    }

    [[nodiscard]] TrackerStats stats() const {
        TrackerStats out = stats_;
        out.memory_bytes = memory_bytes();
        return out;
    }

  private:
    using Entries = std::list<TrackerEntry>;

    void expire(Entries& entries, int64_t idle_ns_max, int64_t now_ns) {
        for (auto at = entries.begin(); at != entries.end();) {
            const auto entry = at++;
            for_each_layer(entry->connection, &Conversation::expire, now_ns);
            account(*entry);
            if (now_ns - entry->used_ns >= idle_ns_max) {
                retire(entry, now_ns);
            } else if (entry->is_connection()) {
                traffic_.report(entry->connection, now_ns);
            }
        }
    }

    Entries& active_list(const ConnectionKey& key) { return key.has_peer() ? peers_ : entries_; }

    void on_open(const SocketEvent& event) {
        TrackerEntry& entry = touch({.socket_id = event.socket_id}, event);
        for (std::optional<uint64_t>& offset : entry.connection.wire.next_offsets)
            offset = offset.value_or(0);
        entry.connection.wire.conversation.mark_opened();
        account(entry);
    }

    void on_stream_data(const SocketEvent& event) {
        TrackerEntry& entry = touch({.socket_id = event.socket_id}, event);
        Connection& connection = entry.connection;
        if (event.decrypted && !connection.plaintext) {
            connection.plaintext = std::make_unique<Connection::Layer>();
            connection.plaintext->conversation.fix_role(connection.wire.conversation.role());
            traffic_.note_plaintext(event.upid, event.time_ns);
        }
        Connection::Layer& layer = event.decrypted ? *connection.plaintext : connection.wire;
        if (layer.first_ns == 0) layer.first_ns = event.time_ns;
        std::optional<uint64_t>& next_offset = layer.next_offsets[event.sent];
        const uint64_t expected = event.offset == 0 ? 0 : next_offset.value_or(event.offset);
        // An event that another thread has overtaken was already passed on as a gap.
        if (event.offset >= expected) {
            if (event.offset > expected) {
                if (!layer.conversation.finished()) {
                    ++stats_.gaps;
                    ++connection.traffic.gaps;
                }
                feed(connection, layer, event.sent,
                     {.missing_bytes = event.offset - expected, .time_ns = event.time_ns});
            }
            feed(connection, layer, event.sent, {event.bytes, event.missing_bytes, event.time_ns});
            next_offset = event.offset + event.bytes.size() + event.missing_bytes;
        }
        if (layer.conversation.protocol() != Protocol::unknown &&
            event.sent == (layer.conversation.role() == Role::client)) {
            connection.end->update(connection.end->own.has_rows[event.decrypted], true);
            if (!layer.conversation.finished()) connection.end->own.request_ns = event.time_ns;
        }
        if (connection.wire.conversation.finished()) ignore(entry);
        account(entry);
    }

    void on_datagram(SocketEvent event) {
        TrackerEntry& socket = touch({.socket_id = event.socket_id}, event);
        account(socket);
        // `recv` on an unconnected socket does not name the sender, which is almost always the last destination.
        Endpoint& destination = socket.connection.remote.endpoint;
        if (event.sent) destination = event.remote;
        if (event.remote.port == 0 && destination.port != 0) event.remote = destination;
        const Endpoint peer = normalized(event.remote.family != 0 ? event.remote : event.local);
        if (peer.family == 0) return;
        TrackerEntry& entry = touch({.socket_id = event.socket_id, .peer = peer}, event);
        Connection& connection = entry.connection;
        feed(connection, connection.wire, event.sent, {event.bytes, event.missing_bytes, event.time_ns});
        account(entry);
        if (connection.protocol() == Protocol::dns && event.sent == (connection.role() == Role::client)) {
            // At a server, the next query from the same port can be another client's.
            if (!connection.end || !event.sent)
                connection.end =
                    std::make_shared<SocketEnd>(SocketEnd{.own = {.upid = event.upid, .has_rows = {true}}});
            pairs_.add_query(connection.end, event);
        }
        if (connection.protocol() != Protocol::unknown) socket.unmatched_datagrams.reset();
        if (socket.unmatched_datagrams && ++*socket.unmatched_datagrams >= UNMATCHED_DATAGRAMS_MAX) ignore(socket);
    }

    void on_close(const SocketEvent& event) {
        auto at = index_.lower_bound({.socket_id = event.socket_id});
        while (at != index_.end() && at->first.socket_id == event.socket_id) {
            const Entries::iterator entry = (at++)->second;
            fail_unanswered(entry->connection, event.error == 0, event.time_ns);
            close(entry, event.time_ns);
        }
    }

    void fail_unanswered(Connection& connection, bool closed_first, int64_t time_ns) {
        const bool knows_order = connection.local.endpoint.family != AF_UNIX;
        for (Connection::Layer* layer : {&connection.wire, connection.plaintext.get()})
            if (layer != nullptr)
                layer->conversation.fail_unanswered(time_ns, knows_order ? std::optional(closed_first) : std::nullopt,
                                                    context_for(connection, *layer));
    }

    void on_connect_failed(const SocketEvent& event) {
        // A non-blocking connect is reported as open before it fails.
        const auto found = index_.find({.socket_id = event.socket_id});
        if (found != index_.end()) {
            const Entries::iterator entry = found->second;
            entry->connection.counted_as ? close(entry, event.time_ns) : erase(entry);
        }
        const std::string address = address_text(event.remote);
        const std::string message = event.error == ECANCELED ? "Closed before a response (client timeout)"
                                                             : std::generic_category().message(event.error);
        const table::Cell row[] = {event.time_ns,
                                   event.upid,
                                   std::string_view(address),
                                   int64_t{event.remote.port},
                                   int64_t{event.error},
                                   std::string_view(message)};
        sink_.append(table::TableId::connect_failures, row);
        if (callbacks_.on_connect_failed)
            callbacks_.on_connect_failed(
                {.upid = event.upid, .role = Role::client, .remote = event.remote, .netns_inode = event.netns_inode},
                event.error);
    }

    /// This is no row of `connect_failures`: a sender such as a StatsD client gets the error for every other datagram.
    void on_unreachable(const SocketEvent& event) {
        const auto found = index_.find({.socket_id = event.socket_id, .peer = normalized(event.remote)});
        if (found == index_.end()) return;
        for_each_layer(found->second->connection, &Conversation::fail_unreachable, event.time_ns);
        account(*found->second);
    }

    void on_retransmit(const SocketEvent& event) {
        const auto found = index_.find({.socket_id = event.socket_id});
        if (found != index_.end()) found->second->connection.traffic.retransmits += event.retransmitted_segments;
    }

    Entries::iterator find_or_add(const ConnectionKey& key, Transport transport) {
        std::optional<Entries::iterator>& cached = cache_[key.socket_id % cache_.size()];
        const bool has_peer = key.has_peer();
        if (!has_peer && cached && (*cached)->key.socket_id == key.socket_id) return *cached;
        const auto [at, is_new] = index_.try_emplace(key);
        if (is_new) {
            at->second = active_list(key).emplace(active_list(key).end());
            at->second->key = key;
            at->second->connection.transport = transport;
            at->second->connection.socket_id = key.socket_id;
            if (at->second->is_connection()) ++stats_.connections;
        }
        if (!has_peer) cached = at->second;
        return at->second;
    }

    void make_most_recent(Entries::iterator entry) {
        Entries& list = active_list(entry->key);
        if (!entry->dormant) return list.splice(list.end(), list, entry);
        entry->dormant = false;
        dormant_bytes_ -= entry->memory_bytes;
        entries_.splice(entries_.end(), dormant_, entry);
    }

    /// Finds or creates an entry, makes it the most recently used, and updates it from the event.
    TrackerEntry& touch(const ConnectionKey& key, const SocketEvent& event) {
        const auto at = find_or_add(key, event.transport);
        make_most_recent(at);
        TrackerEntry& entry = *at;
        entry.used_ns = event.time_ns;
        if (!entry.is_connection()) return entry;

        Connection& connection = entry.connection;
        if (connection.upid != event.upid && !connection.traffic.empty()) traffic_.report(connection, event.time_ns);
        if (connection.end) connection.end->update(connection.end->own.upid, event.upid);
        if (!connection.end && event.transport == Transport::stream) {
            connection.end = std::make_shared<SocketEnd>(SocketEnd{.own = {event.upid}});
            pairs_.add_stream(connection.end, event);
        }
        connection.upid = event.upid;
        update_endpoint(connection.local, event.local);
        update_endpoint(connection.remote, event.remote);
        connection.netns_inode = event.netns_inode;
        // Datagram servers also call `connect`, so there only the content tells the role.
        if (event.role != Role::unknown && event.transport == Transport::stream &&
            connection.wire.conversation.role() == Role::unknown)
            connection.wire.conversation.fix_role(event.role);
        return entry;
    }

    ConversationContext context_for(const Connection& connection, const Connection::Layer& layer) {
        exchanges_.select(connection, layer);
        options_.transport = connection.transport;
        options_.may_miss_first_read = &layer != &connection.wire;
        // Both sides of a TCP connection know the client's port, and so does the server's list of sessions.
        const Endpoint& client = (connection.role() == Role::server ? connection.remote : connection.local).endpoint;
        options_.connection_number = client.port != 0 ? client.port : connection.socket_id;
        return {.specs = specs_, .options = options_, .sink = exchanges_, .stats = stats_};
    }

    void for_each_layer(Connection& connection,
                        void (Conversation::*method)(int64_t, const ConversationContext&),
                        int64_t time_ns) {
        for (Connection::Layer* layer : {&connection.wire, connection.plaintext.get()})
            if (layer != nullptr) (layer->conversation.*method)(time_ns, context_for(connection, *layer));
    }

    void feed(Connection& connection, Connection::Layer& layer, bool sent, const Chunk& chunk) {
        const uint64_t size = chunk.bytes.size() + chunk.missing_bytes;
        if (size == 0) return;
        if (&layer == &connection.wire)
            (sent ? connection.traffic.sent_bytes : connection.traffic.received_bytes) += size;
        layer.conversation.feed(sent, chunk, context_for(connection, layer));
    }

    void ignore(TrackerEntry& entry) {
        if (std::exchange(entry.ignored, true)) return;
        ++stats_.ignored_sockets;
        if (callbacks_.ignore_data) callbacks_.ignore_data(entry.key.socket_id);
    }

    void account(TrackerEntry& entry) {
        const Connection& connection = entry.connection;
        size_t bytes = sizeof(TrackerEntry) + ENTRY_OVERHEAD_BYTES + connection.wire.conversation.memory_bytes();
        if (connection.plaintext)
            bytes += sizeof(Connection::Layer) + connection.plaintext->conversation.memory_bytes();
        if (entry.key.has_peer()) peer_bytes_ += bytes - entry.memory_bytes;
        entries_bytes_ += bytes - std::exchange(entry.memory_bytes, bytes);
    }

    [[nodiscard]] size_t memory_bytes() const { return entries_bytes_ + traffic_.memory_bytes(); }

    Entries::iterator next_to_evict() {
        if (peers_.empty()) return entries_.begin();
        const bool takes_peer = entries_.empty() || peer_bytes_ > memory_bytes_max_ / PEER_BUDGET_DIVISOR ||
                                peers_.front().used_ns < entries_.front().used_ns;
        return (takes_peer ? peers_ : entries_).begin();
    }

    void evict(int64_t now_ns) {
        while (memory_bytes() > memory_bytes_max_ && !index_.empty()) {
            if (dormant_.empty() || entries_bytes_ - dormant_bytes_ > memory_bytes_max_ / PARSING_BUDGET_DIVISOR) {
                const auto entry = next_to_evict();
                const Connection& oldest = entry->connection;
                if (oldest.has_parser()) ++stats_.evictions;
                if (entry->key.has_peer()) ++stats_.untracked_connections;
                const Protocol protocol = oldest.protocol();
                const uint64_t discarded = stats_.discarded_exchanges;
                retire(entry, now_ns);
                if (stats_.discarded_exchanges != discarded) exchanges_.note_loss(protocol, now_ns);
            } else {
                ++stats_.untracked_connections;
                close(dormant_.begin(), now_ns);
            }
        }
    }

    /// A stream becomes dormant, so that it still counts as one open connection. A datagram peer has no close to wait for.
    void retire(Entries::iterator entry, int64_t now_ns) {
        if (entry->connection.transport != Transport::stream) return close(entry, now_ns);
        for_each_layer(entry->connection, &Conversation::release, now_ns);
        account(*entry);
        entry->dormant = true;
        dormant_bytes_ += entry->memory_bytes;
        dormant_.splice(dormant_.end(), entries_, entry);
    }

    void close(Entries::iterator entry, int64_t now_ns) {
        Connection& connection = entry->connection;
        for_each_layer(connection, &Conversation::close, now_ns);
        if (entry->is_connection()) traffic_.report_closed(connection, now_ns);
        erase(entry);
    }

    void erase(Entries::iterator entry) {
        if (entry->is_connection()) --stats_.connections;
        if (const auto& end = entry->connection.end) {
            end->is_closed = true;
            end->publish();
        }
        entries_bytes_ -= entry->memory_bytes;
        cache_[entry->key.socket_id % cache_.size()].reset();
        index_.erase(entry->key);
        if (entry->dormant) dormant_bytes_ -= entry->memory_bytes;
        if (entry->key.has_peer()) peer_bytes_ -= entry->memory_bytes;
        (entry->dormant ? dormant_ : active_list(entry->key)).erase(entry);
    }

    table::RowSink& sink_;  // outlives this
    const TrackerCallbacks callbacks_;
    const std::span<const ProtocolSpec> specs_;
    ParserOptions options_;
    const size_t memory_bytes_max_;
    TrackerStats stats_;
    ExchangeWriter exchanges_;
    TrafficWriter traffic_;
    SocketPairs pairs_;
    Entries entries_;                                           // the least recently used first
    Entries peers_;                                             // of datagram sockets, in the same order
    Entries dormant_;                                           // in the same order
    std::map<ConnectionKey, Entries::iterator> index_;          // ordered, so that the peers of a socket are adjacent
    std::array<std::optional<Entries::iterator>, 4096> cache_;  // of `index_`, for keys without a peer
    size_t entries_bytes_ = 0;                                  // of all lists
    size_t peer_bytes_ = 0;
    size_t dormant_bytes_ = 0;
};

Tracker::Tracker(const CaptureConfig& config,
                 table::RowSink& sink,
                 TrackerCallbacks callbacks,
                 std::span<const ProtocolSpec> specs)
    : state_(std::make_unique<State>(config, sink, std::move(callbacks), specs)) {}

Tracker::~Tracker() = default;

void Tracker::on_event(const SocketEvent& event) {
    state_->on_event(event);
}

void Tracker::on_process(const ProcessEvent& event) {
    if (event.kind == ProcessEvent::Kind::exit && event.signal != 0) state_->on_killed(event);
}

void Tracker::advance(int64_t now_ns) {
    state_->advance(now_ns);
}

void Tracker::flush(int64_t now_ns) {
    state_->flush(now_ns);
}

void Tracker::finish(int64_t now_ns) {
    state_->finish(now_ns);
}

TrackerStats Tracker::stats() const {
    return state_->stats();
}

}  // namespace belfry::capture
