#include "ingest/graphite/config_keys.h"

#include "ingest/graphite/graphite_config.h"

namespace belfry::ingest::graphite {

using namespace schema;

Keys<GraphiteConfig> graphite_keys() {
    return {
        text_key("graphite.listen", "host:port", Shown::yes, &GraphiteConfig::listen,
                 "TCP and UDP address for the Graphite plaintext protocol, unauthenticated. Empty disables it. A port "
                 "in use logs a warning."),
        text_key("graphite.pickle_listen", "host:port", Shown::yes, &GraphiteConfig::pickle_listen,
                 "TCP address for the Graphite pickle protocol, unauthenticated. Empty disables it. A port in use logs "
                 "a warning."),
        bytes_key("graphite.pickle_bytes_max", {KIB, 64 * MIB}, &GraphiteConfig::pickle_bytes_max,
                  "Maximum size of a pickle. A larger pickle closes the connection."),
        nested(&GraphiteConfig::sockets,
               bytes_key("graphite.message_bytes_max", {KIB, 16 * MIB}, &SocketLimits::message_bytes_max,
                         "Maximum line length. Longer lines are skipped and counted.")),
        nested(&GraphiteConfig::sockets,
               bytes_key("graphite.waiting_bytes_max", {64 * KIB, 16 * GIB}, &SocketLimits::waiting_bytes_max,
                         "Maximum size of received lines and pickles awaiting processing. Beyond it, connections are "
                         "paused and datagrams are dropped.")),
        nested(&GraphiteConfig::sockets,
               count_key("graphite.connections_max", "connections", {1, 1'000'000}, &SocketLimits::connections_max,
                         "Maximum number of open connections. Further connections are closed.")),
        nested(&GraphiteConfig::sockets, duration_key("graphite.idle", {100, 365 * DAY}, &SocketLimits::idle_ms,
                                                      "Idle timeout for connections.")),
    };
}

}  // namespace belfry::ingest::graphite
