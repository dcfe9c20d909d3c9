#include "ingest/fluent/config_keys.h"

#include "ingest/fluent/fluent_config.h"

namespace belfry::ingest::fluent {

using namespace schema;

Keys<FluentConfig> fluent_keys() {
    return {
        text_key("fluent.listen", "host:port", Shown::yes, &FluentConfig::listen,
                 "TCP address for the Fluentd and Fluent Bit forward protocol. Empty disables it. A port in use logs a "
                 "warning."),
        text_key("fluent.shared_key", "text", Shown::no, &FluentConfig::shared_key,
                 "Shared key that clients must present (shared_key, Shared_Key). Empty disables authentication."),
        nested(
            &FluentConfig::sockets,
            bytes_key(
                "fluent.message_bytes_max", {KIB, GIB}, &SocketLimits::message_bytes_max,
                "Maximum size of a message, including all events of a chunk. A larger message closes the connection.")),
        nested(&FluentConfig::sockets,
               bytes_key("fluent.waiting_bytes_max", {64 * KIB, 16 * GIB}, &SocketLimits::waiting_bytes_max,
                         "Maximum size of received messages awaiting processing. Beyond it, connections are paused.")),
        nested(&FluentConfig::sockets,
               count_key("fluent.connections_max", "connections", {1, 1'000'000}, &SocketLimits::connections_max,
                         "Maximum number of open connections. Further connections are closed.")),
        nested(&FluentConfig::sockets,
               duration_key("fluent.idle", {100, 365 * DAY}, &SocketLimits::idle_ms, "Idle timeout for connections.")),
    };
}

}  // namespace belfry::ingest::fluent
