#pragma once

#include <string_view>

namespace belfry::model {

/// The span attributes that name the other end of a call, in order of precedence. model/peer.cpp relies on their positions.
inline constexpr std::string_view PEER_ATTRIBUTES[] = {
    "service.peer.name",
    "peer.service",
    "messaging.destination.name",
    "messaging.destination",
    "server.address",
    "net.peer.name",
    "network.peer.address",
    "net.sock.peer.name",
    "net.peer.ip",
    "http.host",
    "messaging.system",
    "db.namespace",
    "db.name",
    "db.system.name",
    "db.system",
};

}  // namespace belfry::model
