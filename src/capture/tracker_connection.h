#pragma once

#include "capture/events.h"
#include "capture/socket_pairs.h"
#include "capture/tracker_conversation.h"

#include <array>
#include <memory>
#include <optional>
#include <string>

namespace belfry::capture {

/// An endpoint with the text of its address column.
struct NamedEndpoint {
    Endpoint endpoint;
    std::string address = "-";
};

/// The key of a `conn_stats` row. The remote port is 0 unless the process is the client.
struct PeerKey {
    table::Uint128 upid;
    Endpoint remote;
    Role role = Role::unknown;
    Protocol protocol = Protocol::unknown;
    bool encrypted = false;
    bool operator==(const PeerKey&) const = default;
};

/// What a connection has transferred since it was last reported.
struct Traffic {
    uint64_t sent_bytes = 0;
    uint64_t received_bytes = 0;
    uint64_t retransmits = 0;
    uint64_t gaps = 0;
    [[nodiscard]] bool empty() const { return sent_bytes == 0 && received_bytes == 0 && retransmits == 0; }
};

/// A stream socket, or the traffic of a datagram socket with one peer.
struct Connection {
    struct Layer {
        Conversation conversation;
        std::array<std::optional<uint64_t>, 2> next_offsets;  // received, sent
        int64_t first_ns = 0;                                 // of its data
    };

    table::Uint128 upid;  // the process that used the socket last
    uint64_t socket_id = 0;
    Transport transport = Transport::stream;
    NamedEndpoint local;
    NamedEndpoint remote;
    uint64_t netns_inode = 0;
    std::shared_ptr<SocketEnd> end;  // null for datagrams other than DNS
    Layer wire;
    std::unique_ptr<Layer> plaintext;
    Traffic traffic;
    std::optional<PeerKey> counted_as;  // where `conn_stats` has counted it as open
    PeerKey active_as;                  // where it counts as active; valid if `counted_as` is set

    [[nodiscard]] Role role() const {
        const Role on_wire = wire.conversation.role();
        return on_wire == Role::unknown && plaintext ? plaintext->conversation.role() : on_wire;
    }
    [[nodiscard]] Protocol protocol() const {
        const Protocol inner = plaintext ? plaintext->conversation.protocol() : Protocol::unknown;
        return inner != Protocol::unknown ? inner : wire.conversation.protocol();
    }
    [[nodiscard]] bool has_parser() const {
        return wire.conversation.has_parser() || (plaintext && plaintext->conversation.has_parser());
    }
    [[nodiscard]] bool encrypted() const { return plaintext || wire.conversation.protocol() == Protocol::tls; }
};

}  // namespace belfry::capture
