#include "ingest/statsd/config_keys.h"

#include "ingest/statsd/statsd_config.h"

namespace belfry::ingest::statsd {

using namespace schema;

Keys<StatsdConfig> statsd_keys() {
    return {
        text_key("statsd.listen", "host:port", Shown::yes, &StatsdConfig::listen,
                 "UDP and TCP address for StatsD, unauthenticated. Empty disables it. A port in use logs a warning."),
        choice_key("statsd.dialect", {"mixed", "monasca"}, &StatsdConfig::dialect,
                   "With mixed, lines whose tags are a dictionary are aggregated as by the Monasca agent (sums and "
                   "last values per interval), and other lines as cumulative counters. With monasca, all lines are "
                   "aggregated the Monasca way."),
        text_key("statsd.hostname", "name", Shown::yes, &StatsdConfig::hostname,
                 "Default hostname dimension for lines in the Monasca dialect. auto uses this machine's host name; "
                 "empty adds none."),
        choice_key("statsd.signed_gauges", {"change", "value"}, &StatsdConfig::signed_gauges,
                   "Whether a signed gauge value such as +1 or -1 changes the gauge, as in StatsD, or sets it. Lines "
                   "with tags or other DogStatsD extensions always set it."),
        duration_key("statsd.flush_interval", {100, HOUR}, &StatsdConfig::flush_ms,
                     "How often aggregated values are flushed as samples."),
        duration_key("statsd.expiry", {SECOND, 365 * DAY}, &StatsdConfig::expiry_ms,
                     "A series that receives no lines for this long expires."),
        count_key("statsd.keys_max", "series", {1, 100'000'000}, &StatsdConfig::keys_max,
                  "Maximum number of active combinations of name and tags. Further ones are rejected."),
        count_key("statsd.set_members_max", "members", {1, 1'000'000'000}, &StatsdConfig::set_members_max,
                  "Maximum number of members across all sets per flush interval. Further members are rejected."),
        nested(&StatsdConfig::sockets,
               bytes_key("statsd.message_bytes_max", {KIB, 16 * MIB}, &SocketLimits::message_bytes_max,
                         "Maximum line length. Longer lines are skipped and counted.")),
        nested(&StatsdConfig::sockets,
               bytes_key("statsd.waiting_bytes_max", {64 * KIB, 16 * GIB}, &SocketLimits::waiting_bytes_max,
                         "Maximum size of received lines awaiting processing. Beyond it, connections are paused and "
                         "datagrams are dropped.")),
        nested(&StatsdConfig::sockets,
               count_key("statsd.connections_max", "connections", {1, 1'000'000}, &SocketLimits::connections_max,
                         "Maximum number of open connections. Further connections are closed.")),
        nested(&StatsdConfig::sockets,
               duration_key("statsd.idle", {100, 365 * DAY}, &SocketLimits::idle_ms, "Idle timeout for connections.")),
    };
}

}  // namespace belfry::ingest::statsd
