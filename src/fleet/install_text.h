#pragma once

#include "base/result.h"

#include <string>
#include <string_view>

namespace belfry::fleet {

/// The public keys of the self-signed certificates of all cluster nodes.
struct ServerPins {
    std::string list;  // separated by commas
    size_t unreachable_nodes = 0;
};

struct InstallOptions {
    std::string url;  // of the server, as the agent reaches it
    std::string site;
    std::string image;  // for Kubernetes; empty: `belfry` with this version's tag
    ServerPins pins;
    bool capture = false;
    bool monitors = false;
    std::string ports = {};  // for --ports; empty omits the flag
};

/// Stands for the agent's API key, which is never sent to this function's route.
inline constexpr std::string_view KEY_PLACEHOLDER = "bf_i_...";

/// A shell `command`, a `systemd` unit or a `kubernetes` manifest that starts a new agent.
[[nodiscard]] Result<std::string> install_text(std::string_view format, const InstallOptions& options);

}  // namespace belfry::fleet
