#pragma once

#include "base/counter.h"

namespace belfry::cluster {

inline Gauge links_open("belfry_cluster_links", "Open connections to other nodes, inbound and outbound.");
inline Counter link_sent_bytes_total("belfry_cluster_sent_bytes_total",
                                     "Bytes sent to other nodes, before encryption.");
inline Counter link_received_bytes_total("belfry_cluster_received_bytes_total",
                                         "Bytes received from other nodes, after decryption.");
inline CounterFamily links_lost_total("belfry_cluster_links_lost_total", "Lost connections, by peer node.", {"node"});
inline Counter messages_dropped_total(
    "belfry_cluster_messages_dropped_total",
    "Messages dropped because the node was unreachable; Raft resends its own messages.");
inline CounterFamily calls_total("belfry_cluster_calls_total", "Calls from other nodes, by kind.", {"call"});

}  // namespace belfry::cluster
