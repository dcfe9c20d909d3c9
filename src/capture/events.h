#pragma once

#include "table/types.h"

#include <array>
#include <cstdint>
#include <string_view>

namespace belfry::capture {

/// The values of the `trace_role` column.
enum class Role : uint8_t { unknown = 0, client = 1, server = 2 };

enum class Transport : uint8_t { stream, datagram };

struct Endpoint {
    uint16_t family = 0;  // AF_INET, AF_INET6 or AF_UNIX
    uint16_t port = 0;    // in host byte order
    /// IPv4 uses the first four bytes. A Unix stream socket has a kernel address as its identity, which must never be shown.
    std::array<uint8_t, 16> address{};
    bool operator==(const Endpoint&) const = default;
};

/// What a process did with a socket. The events of one socket arrive in the order of its system calls.
struct SocketEvent {
    enum class Kind : uint8_t { open, data, close, connect_failed, retransmit };

    Kind kind = Kind::data;
    uint64_t socket_id = 0;  // the same for all descriptors and processes that share the socket; never reused
    int64_t time_ns = 0;     // since the Unix epoch
    table::Uint128 upid;     // zero for `retransmit`
    Transport transport = Transport::stream;
    Role role = Role::unknown;  // known when `connect` or `accept` was seen
    Endpoint local;
    Endpoint remote;                              // for a datagram, its sender or destination
    uint64_t netns_inode = 0;                     // of the socket
    std::array<uint32_t, 2> initial_sequences{};  // TCP only, by `sent`; that of sent bytes may be one less
    int error = 0;                                // of `connect_failed`; set for `close` if a TCP peer closed first
    uint32_t retransmitted_segments = 0;          // of `retransmit`

    // `data` only
    bool sent = false;
    bool decrypted = false;      // plaintext from a TLS library: a second layer with its own offsets
    uint64_t offset = 0;         // bytes before this event in its direction and layer; a jump means lost events
    std::string_view bytes;      // valid during the call
    uint64_t missing_bytes = 0;  // bytes that follow `bytes` and were not copied, as with `sendfile` or a large write
};

/// The identity of a process, taken in the kernel because it may be gone before /proc is read.
struct ProcessEvent {
    enum class Kind : uint8_t {
        seen,  // precedes the first other event of a process, and follows each exec
        exit,
    };

    Kind kind = Kind::seen;
    int64_t time_ns = 0;
    table::Uint128 upid;
    uint64_t cgroup_id = 0;  // inode in the cgroup2 hierarchy
    std::string_view name;   // valid during the call
    int exit_code = 0;
    int signal = 0;
    int64_t cpu_ns = 0;          // at an exit; it can miss threads that are still exiting
    table::Uint128 forked_from;  // has PID 0 unless the process still runs its parent's program, in the same cgroup
};

}  // namespace belfry::capture
