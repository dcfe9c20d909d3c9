#include "ingest/gelf/config_keys.h"

#include "ingest/gelf/gelf_config.h"

namespace belfry::ingest::gelf {

using namespace schema;

Keys<GelfConfig> gelf_keys() {
    return {
        text_key("gelf.listen", "host:port", Shown::yes, &GelfConfig::listen,
                 "UDP and TCP address for GELF (Graylog), unauthenticated. Empty disables it. A port in use logs a "
                 "warning."),
        nested(&GelfConfig::sockets,
               bytes_key("gelf.message_bytes_max", {KIB, 64 * MIB}, &SocketLimits::message_bytes_max,
                         "Maximum size of a TCP message. Longer messages are skipped and counted.")),
        nested(&GelfConfig::sockets,
               bytes_key("gelf.waiting_bytes_max", {64 * KIB, 16 * GIB}, &SocketLimits::waiting_bytes_max,
                         "Maximum size of received messages awaiting processing. Beyond it, connections are paused and "
                         "datagrams are dropped.")),
        nested(&GelfConfig::sockets,
               count_key("gelf.connections_max", "connections", {1, 1'000'000}, &SocketLimits::connections_max,
                         "Maximum number of open connections. Further connections are closed.")),
        nested(&GelfConfig::sockets,
               duration_key("gelf.idle", {100, 365 * DAY}, &SocketLimits::idle_ms, "Idle timeout for connections.")),
    };
}

}  // namespace belfry::ingest::gelf
