#include "capture/process/node_identity.h"

#include "base/hash.h"
#include "base/number.h"
#include "capture/probe/procfs.h"
#include "ingest/host/proc_file.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cstring>

namespace belfry::capture {
namespace {

using AddressBytes = std::array<uint8_t, 16>;

std::string format_address_bytes(int family, const AddressBytes& bytes) {
    std::array<char, INET6_ADDRSTRLEN> text{};
    ::inet_ntop(family, bytes.data(), text.data(), text.size());
    return text.data();
}

AddressBytes bytes_of_address(int family, const sockaddr* address) {
    AddressBytes out{};
    if (family == AF_INET)
        std::memcpy(out.data(), &reinterpret_cast<const sockaddr_in*>(address)->sin_addr, sizeof(in_addr));
    else
        std::memcpy(out.data(), &reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr, sizeof(in6_addr));
    return out;
}

void add_distinct_address(std::vector<std::string>& list, std::string_view text) {
    if (std::find(list.begin(), list.end(), text) == list.end()) list.emplace_back(text);
}

/// In /proc/net/fib_trie, a local address is a line "|-- 10.0.0.2" that "/32 host LOCAL" follows.
void add_ipv4_addresses(std::string_view fib_trie, std::vector<std::string>& out) {
    std::string_view address;
    for (const std::string_view line : split_nonempty(fib_trie, '\n')) {
        if (line.find("|-- ") != std::string_view::npos) address = line.substr(line.rfind(' ') + 1);
        if (line.ends_with("/32 host LOCAL") && !address.empty() && !address.starts_with("127."))
            add_distinct_address(out, address);
    }
}

/// A line of /proc/net/if_inet6: address, interface index, prefix length, scope (00 is global), flags, interface.
void add_ipv6_addresses(std::string_view if_inet6, std::vector<std::string>& out) {
    for (const std::string_view line : split_nonempty(if_inet6, '\n')) {
        const std::vector<std::string_view> fields = split_nonempty(line, ' ');
        AddressBytes bytes{};
        if (fields.size() < 4 || fields[0].size() != 2 * bytes.size() || fields[3] != "00") continue;
        for (size_t index = 0; index < bytes.size(); ++index)
            std::from_chars(fields[0].data() + 2 * index, fields[0].data() + 2 * index + 2, bytes[index], 16);
        add_distinct_address(out, format_address_bytes(AF_INET6, bytes));
    }
}

}  // namespace

uint32_t node_asid(const HostPaths& paths, std::string_view node_name) {
    const std::string machine_id = ingest::host::read_small_file(paths.root + "/etc/machine-id");
    return static_cast<uint32_t>(hash64(node_name, hash64(machine_id)) % INT32_MAX) + 1;
}

std::vector<std::string> interface_networks() {
    std::vector<std::string> out;
    ifaddrs* interfaces = nullptr;
    if (::getifaddrs(&interfaces) != 0) return out;
    for (const ifaddrs* entry = interfaces; entry != nullptr; entry = entry->ifa_next) {
        if (entry->ifa_addr == nullptr || entry->ifa_netmask == nullptr || (entry->ifa_flags & IFF_LOOPBACK) != 0)
            continue;
        const int family = entry->ifa_addr->sa_family;
        if (family != AF_INET && family != AF_INET6) continue;
        AddressBytes network = bytes_of_address(family, entry->ifa_addr);
        const AddressBytes mask = bytes_of_address(family, entry->ifa_netmask);
        int prefix_bits = 0;
        for (size_t index = 0; index < mask.size(); ++index) {
            network[index] &= mask[index];
            prefix_bits += std::popcount(mask[index]);
        }
        add_distinct_address(out, fmt::format("{}/{}", format_address_bytes(family, network), prefix_bits));
    }
    ::freeifaddrs(interfaces);
    return out;
}

uint64_t network_namespace_of(const HostPaths& paths, uint32_t pid) {
    std::array<char, 64> buffer{};
    const ssize_t size = ::readlink(paths.process_file(pid, "ns/net").c_str(), buffer.data(), buffer.size());
    const std::string_view link(buffer.data(), static_cast<size_t>(std::max<ssize_t>(size, 0)));
    constexpr std::string_view PREFIX = "net:[";
    if (!link.starts_with(PREFIX) || !link.ends_with(']')) return 0;
    return parse_uint(link.substr(PREFIX.size(), link.size() - PREFIX.size() - 1)).value_or(0);
}

std::vector<std::string> namespace_addresses(const HostPaths& paths, uint32_t pid) {
    std::vector<std::string> out;
    add_ipv4_addresses(paths.read_process_file(pid, "net/fib_trie"), out);
    add_ipv6_addresses(paths.read_process_file(pid, "net/if_inet6"), out);
    return out;
}

}  // namespace belfry::capture
