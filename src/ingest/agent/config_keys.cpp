#include "ingest/agent/config_keys.h"

#include "ingest/agent/agent_config.h"

namespace belfry::ingest::agent {

using namespace schema;

Keys<AgentConfig> agent_keys() {
    return {
        switch_key(
            "agent.system_metrics", &AgentConfig::system_metrics,
            "Also report this host's metrics under the Monasca agent's names: cpu.idle_perc, mem.usable_mb, ..."),
        duration_key("agent.interval", {SECOND, HOUR}, &AgentConfig::interval_ms,
                     "Collection interval, and the default interval of checks without a collect_period."),
        text_key("agent.checks_file", "path", Shown::yes, &AgentConfig::checks_file,
                 "One YAML file with the checks of all plugins. It maps each plugin to its init_config and instances, "
                 "as in monasca-agent's conf.d."),
        text_key("agent.checks_dir", "path", Shown::yes, &AgentConfig::checks_dir,
                 "Directory with one check file per plugin: http_check.yaml, tcp_check.yaml, ..."),
        count_key("agent.checks_max", "checks", {1, 10'000}, &AgentConfig::checks_max,
                  "Maximum number of check instances; each uses a thread. A configuration with more is rejected."),
        count_key("agent.files_max", "files", {1, 100'000'000}, &AgentConfig::files_max,
                  "Maximum number of files that a directory check examines. The check fails if there are more."),
        text_key(
            "agent.hostname", "name", Shown::yes, &AgentConfig::hostname,
            "Value of the hostname dimension, and the name of a managed agent. Empty uses this machine's host name."),
        switch_key(
            "agent.managed", &AgentConfig::managed,
            "Register as an agent with the server in forward.to and send it heartbeats. belfry agent enables this."),
        list_key("agent.server_pins", "sha256:HEX", &AgentConfig::server_pins,
                 "Public keys that this agent accepts from its server, even if the certificate is self-signed or for "
                 "another address."),
        text_key("agent.site", "name", Shown::yes, &AgentConfig::site,
                 "Location of this agent, such as a data center, as shown in the agent registry."),
        switch_key("agent.scripts", &AgentConfig::scripts,
                   "Let the server run PxL scripts on this agent's captured data, if capture is enabled."),
        switch_key("agent.payloads", &AgentConfig::payloads,
                   "Let those scripts read headers, bodies, statements and command lines, if their user has the "
                   "permission pxl-payloads."),
        switch_key("agent.monitors", &AgentConfig::monitors,
                   "Run the uptime monitors that the server assigns to this agent. They can connect to any address "
                   "that this host reaches."),
        list_key(
            "agent.ports", "protocol", &AgentConfig::ports,
            "Protocols whose standard ports are opened: otlp, jaeger, zipkin, datadog, xray, haystack, monasca, "
            "statsd, graphite, syslog, fluent, gelf, all or none. A listen address that you set is always opened."),
        bytes_key("agent.backlog_bytes_max", {64 * KIB, 16 * GIB}, &AgentConfig::backlog_bytes_max,
                  "Buffer size of belfry agent while its server is unreachable. When the buffer is full, the oldest "
                  "data is dropped."),
        count_key("agent.batch_max", "metrics", {1, 100'000}, &AgentConfig::batch_max,
                  "Maximum number of metrics that belfry agent sends per request."),
    };
}

}  // namespace belfry::ingest::agent
