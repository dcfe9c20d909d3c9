// The layouts that the BPF programs (C) share with their loader (C++). One build has both, so none is versioned.
#pragma once

#include <linux/types.h>

#ifdef __cplusplus
namespace belfry::ebpf {
#endif

/// The only entry of the map `scope`. All zeros, as after loading, matches nothing.
struct ScopeFilter {
    __u32 host;
    __u32 netns_inode;
    __u32 has_cgroups;  // their IDs are the keys of the map `scope_cgroups`
    __u32 own_pid;
    __u32 pidns_inode;  // Belfry's PID namespace; 0 for the initial one
};

enum RecordKind {
    record_open,
    record_data,
    record_close,
    record_connect_failed,
    record_retransmit,
    record_process_seen,
    record_process_exit,
    record_tls_client,  // only a key of the map `reported`
};

enum RecordRole { role_unknown, role_client, role_server };

struct RecordAddress {
    __u16 family;
    __u16 port;  // in host byte order
    __u8 bytes[16];
};

/// Followed by `copied_bytes` of payload and by padding.
struct SocketRecord {
    __u8 kind;
    __u8 role;
    __u8 datagram;
    __u8 sent;
    __u32 pid;
    __u64 start_ns;  // of the process, since boot
    __u64 time_ns;   // CLOCK_MONOTONIC
    __u64 socket_id;
    __u64 offset;
    union {
        __u64 missing_bytes;
        __u64 retransmitted_segments;  // of `record_retransmit`
    };
    __u32 copied_bytes;
    __u16 error;
    __u16 decrypted;
    struct RecordAddress local;
    struct RecordAddress remote;
    __u64 netns_inode;
    __u32 initial_sequences[2];  // by `sent`
};

struct ProcessRecord {
    __u8 kind;
    __u32 pid;
    __u64 start_ns;
    __u64 time_ns;
    __u64 cgroup_id;
    __u64 cpu_ns;
    char name[16];
    __u32 wait_status;  // as from waitpid
    __u32 parent_pid;   // 0 unless the process still runs its parent's program, in the same cgroup
    __u64 parent_start_ns;
};

/// A key of the map `tls_selected`.
struct TlsSelection {
    __u32 pid;      // 0 for every process with this name
    char name[16];  // padded with zeros
};

/// The only entry of the map `shared`.
struct SharedState {
    __u64 last_socket_id;
    __u64 dropped_events;
    __u64 truncated_calls;
    __u64 unmapped_tls_calls;
    __u64 tls_enabled;
};

#ifdef __cplusplus
}  // namespace belfry::ebpf
#endif
