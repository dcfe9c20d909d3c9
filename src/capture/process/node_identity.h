#pragma once

#include "capture/process/host_files.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::capture {

/// The agent ID (ASID) in the UPIDs of this node: a hash of the machine ID and the node's name. It is the same after a restart,
/// is never 0, and fits a signed 32-bit integer.
[[nodiscard]] uint32_t node_asid(const HostPaths& paths, std::string_view node_name);

/// The networks of the interfaces in Belfry's network namespace, such as "10.1.0.0/16", without loopback.
[[nodiscard]] std::vector<std::string> interface_networks();

/// The inode of the network namespace of a process; 0 if it is not readable.
[[nodiscard]] uint64_t network_namespace_of(const HostPaths& paths, uint32_t pid);
/// The addresses in the network namespace of a process, IPv4 first, without loopback and link-local IPv6 addresses.
[[nodiscard]] std::vector<std::string> namespace_addresses(const HostPaths& paths, uint32_t pid);

}  // namespace belfry::capture
