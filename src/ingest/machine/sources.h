#pragma once

#include "base/event_flag.h"
#include "ingest/machine/readings.h"

#include <functional>

namespace belfry::ingest::host {
struct HostConfig;
}

namespace belfry::ingest::machine {

/// A part of the host that may be absent, unreadable or slow.
struct Source {
    std::string name;
    /// Whether the host has it; must not block. Null for a source that the user configured.
    std::function<bool()> detect;
    /// May block and outlive its collector, so it owns all that it uses. An error discards the readings; a partial
    /// failure goes into `Readings::error`.
    std::function<Status(const EventFlag& cancel, Readings& out)> read;
};
[[nodiscard]] std::vector<Source> sources_of(const host::HostConfig& config);
/// The names that `host.disabled_collectors` accepts.
[[nodiscard]] std::vector<std::string> collector_names();

struct ContainerSocket {
    std::string collector;  // "docker" or "podman", with a number from the second one on
    std::string address;
    bool is_default = false;  // then it need not exist
};
[[nodiscard]] std::vector<ContainerSocket> container_sockets(const host::HostConfig& config);

}  // namespace belfry::ingest::machine
