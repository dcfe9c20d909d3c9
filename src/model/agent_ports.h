#pragma once

#include "base/result.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

namespace belfry::model {

/// A protocol whose standard ports an agent can open.
struct AgentPort {
    std::string_view name;
    std::array<std::string_view, 3> aliases;  // endings of entries of server.default_aliases
    std::array<std::string_view, 2> keys;     // of its other listeners
};

inline constexpr AgentPort AGENT_PORTS[] = {
    {"otlp", {":4317", ":4318"}, {}},
    {"jaeger", {":5778", ":14250", ":14268"}, {"jaeger.listen", "jaeger.binary_listen"}},
    {"zipkin", {":9411"}, {}},
    {"datadog", {":8126"}, {}},
    {"xray", {":2000"}, {"xray.listen"}},
    {"haystack", {":35000"}, {}},
    {"monasca", {":8070/monasca"}, {}},
    {"statsd", {}, {"statsd.listen"}},
    {"graphite", {}, {"graphite.listen", "graphite.pickle_listen"}},
    {"syslog", {}, {"syslog.listen", "syslog.tls_listen"}},
    {"fluent", {}, {"fluent.listen"}},
    {"gelf", {}, {"gelf.listen"}},
};

/// For one entry of `agent.ports`.
[[nodiscard]] inline Status check_agent_port(std::string_view name) {
    if (name == "all" || name == "none" || std::ranges::count(AGENT_PORTS, name, &AgentPort::name) > 0) return {};
    std::string known;
    for (const AgentPort& port : AGENT_PORTS)
        known.append(port.name).append(", ");
    return make_error(Code::invalid, "unknown protocol \"{}\"; expected {}all or none", name, known);
}

}  // namespace belfry::model
