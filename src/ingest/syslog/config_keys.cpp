#include "ingest/syslog/config_keys.h"

#include "ingest/syslog/syslog_config.h"

namespace belfry::ingest::syslog {

using namespace schema;

Keys<SyslogConfig> syslog_keys() {
    return {
        list_key("syslog.listen", "host:port", &SyslogConfig::listen,
                 "UDP and TCP addresses for syslog, unauthenticated. An empty list disables it. A port in use logs a "
                 "warning. A port below 1024 that cannot be opened is skipped silently if another one is open."),
        text_key("syslog.tls_listen", "host:port", Shown::yes, &SyslogConfig::tls_listen,
                 "Address for syslog over TLS, opened when server.tls_certificate is set. Empty disables it."),
        text_key("syslog.time_zone", "zone", Shown::yes, &SyslogConfig::time_zone,
                 "Time zone for timestamps without one: \"local\", \"UTC\", \"+01:00\", \"Europe/Berlin\"."),
        nested(&SyslogConfig::sockets,
               bytes_key("syslog.message_bytes_max", {KIB, 16 * MIB}, &SocketLimits::message_bytes_max,
                         "Maximum size of a TCP message. Longer messages are skipped and counted.")),
        nested(&SyslogConfig::sockets,
               bytes_key("syslog.waiting_bytes_max", {64 * KIB, 16 * GIB}, &SocketLimits::waiting_bytes_max,
                         "Maximum size of received messages awaiting processing. Beyond it, connections are paused and "
                         "datagrams are dropped.")),
        nested(&SyslogConfig::sockets,
               count_key("syslog.connections_max", "connections", {1, 1'000'000}, &SocketLimits::connections_max,
                         "Maximum number of open connections. Further connections are closed.")),
        nested(&SyslogConfig::sockets,
               duration_key("syslog.idle", {100, 365 * DAY}, &SocketLimits::idle_ms, "Idle timeout for connections.")),
    };
}

}  // namespace belfry::ingest::syslog
