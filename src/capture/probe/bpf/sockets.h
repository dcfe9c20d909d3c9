// The table of traced sockets. A socket enters it only through a task in the scope.
#pragma once

#include "capture/probe/bpf/processes.h"

enum { SOCKETS_MAX = 65536 };

/// The kernel reuses the address of a socket at once, but not its inode number.
struct SocketKey {
    __u64 sock;
    __u64 inode_number;
};

enum Phase {
    phase_new,
    phase_connecting,
    phase_open,
    phase_handshake_failed,  // reported, but a blocking connect has yet to return the same error
    phase_failed,
};

struct Socket {
    struct SocketRecord record;  // the template of its events, with the last process that used it
    __u64 offsets[2][2];         // by `decrypted` and `sent`
    __u64 reported_offsets[2];   // by `sent`; only while `ignored`
    __u64 reported_retransmits;
    __u64 file;
    __u64 socket;
    __u64 inode;
    __u64 descriptor;      // its latest key in `descriptors`
    __u64 ignore_version;  // at its last lookup in `ignore_requests`
    __u8 phase;
    __u8 announced;  // the process in `record`
    __u8 ignored;
    __u8 carries_tls;
    __u8 has_tls_session;
    __u8 closed_by_peer;
};

BPF_MAP(sockets, BPF_MAP_TYPE_HASH, struct SocketKey, struct Socket, SOCKETS_MAX, BPF_F_NO_PREALLOC);
// By PID and descriptor, because the descriptor is gone when close returns. The sweep makes up for evictions.
BPF_MAP(descriptors, BPF_MAP_TYPE_LRU_HASH, __u64, struct SocketKey, 32768, 0);
// Socket IDs from Probes::ignore_data that no system call has picked up yet.
BPF_MAP(ignore_requests, BPF_MAP_TYPE_LRU_HASH, __u64, __u8, 8192, 0);
// Changes after each addition to `ignore_requests`, which saves most lookups there.
BPF_MAP(ignore_version, BPF_MAP_TYPE_ARRAY, __u32, __u64, 1, 0);

static __always_inline __u64 descriptor_key(__u32 fd) {
    return (__u64)bpf_get_current_task_btf()->tgid << 32 | fd;
}

/// Accepted sockets share their listener's address object. An unbound socket stands for itself.
static __always_inline void read_unix_identity(struct RecordAddress* out, struct unix_sock* sock) {
    const __u64 identity = (__u64)BPF_CORE_READ(sock, addr) ?: (__u64)sock;
    __builtin_memcpy(out->bytes, &identity, sizeof(identity));
}

/// The socket is not locked, so a segment can arrive between the reads.
static __always_inline __u32 initial_sequence(const __u32* next_field, const __u64* bytes_field) {
    __u32 next = 0;
    __u64 bytes = 0;
    for (int attempt = 0; attempt < 3; attempt++) {
        __u64 earlier = 0;
        bpf_probe_read_kernel(&earlier, sizeof(earlier), bytes_field);
        bpf_probe_read_kernel(&next, sizeof(next), next_field);
        bpf_probe_read_kernel(&bytes, sizeof(bytes), bytes_field);
        if (bytes == earlier) break;
    }
    return next - bytes;
}

static __always_inline bool is_tcp(__u64 sock) {
    return BPF_CORE_READ((struct sock*)sock, sk_protocol) == IPPROTO_TCP;
}

static __always_inline __u32 total_retransmits(__u64 sock) {
    return is_tcp(sock) ? BPF_CORE_READ((struct tcp_sock*)sock, total_retrans) : 0;
}

GLOBAL_FUNCTION int read_sequences(struct SocketRecord* record, __u64 sock) {
    if (!record || !is_tcp(sock)) return 0;
    struct tcp_sock* tcp = (struct tcp_sock*)sock;
    record->initial_sequences[0] = initial_sequence(&tcp->rcv_nxt, &tcp->bytes_received);
    record->initial_sequences[1] = initial_sequence(&tcp->snd_una, &tcp->bytes_acked);
    return 0;
}

static __always_inline void read_addresses(struct SocketRecord* record, __u64 sock) {
    struct sock_common* common = (struct sock_common*)sock;
    const __u16 family = record->local.family;
    if (family == AF_UNIX) {
        struct unix_sock* own = (struct unix_sock*)sock;
        if (record->datagram || !bpf_core_field_exists(own->peer)) return;
        read_unix_identity(&record->local, own);
        read_unix_identity(&record->remote, (struct unix_sock*)BPF_CORE_READ(own, peer));
        return;
    }
    if (!record->datagram) read_sequences(record, sock);
    record->local.port = BPF_CORE_READ(common, skc_num);
    record->remote.port = bpf_ntohs(BPF_CORE_READ(common, skc_dport));
    if (family == AF_INET) {
        bpf_core_read(record->local.bytes, 4, &common->skc_rcv_saddr);
        bpf_core_read(record->remote.bytes, 4, &common->skc_daddr);
    } else if (bpf_core_field_exists(common->skc_v6_daddr)) {
        bpf_core_read(record->local.bytes, 16, &common->skc_v6_rcv_saddr);
        bpf_core_read(record->remote.bytes, 16, &common->skc_v6_daddr);
    }
}

/// Replaces the remote address with a sockaddr_in or sockaddr_in6 of the calling process, if there is one.
static __always_inline void read_user_address(struct SocketRecord* record, __u64 address) {
    __u16 family_and_port[2] = {};
    if (!address || record->local.family == AF_UNIX) return;
    bpf_probe_read_user(family_and_port, sizeof(family_and_port), (void*)address);
    if (family_and_port[0] != AF_INET && family_and_port[0] != AF_INET6) return;
    record->remote = (struct RecordAddress){.family = family_and_port[0], .port = bpf_ntohs(family_and_port[1])};
    if (family_and_port[0] == AF_INET)
        bpf_probe_read_user(record->remote.bytes, 4, (void*)(address + 4));
    else
        bpf_probe_read_user(record->remote.bytes, 16, (void*)(address + 8));
}

/// Adds the socket unless it is of a kind that is not traced, such as netlink or raw IP.
GLOBAL_FUNCTION int add_socket(__u64 address, __u64 inode_number) {
    struct SharedState* state = shared_state();
    if (!state) return false;
    const struct SocketKey key = {address, inode_number};
    struct sock* sock = (struct sock*)address;
    const __u16 family = BPF_CORE_READ(sock, __sk_common.skc_family);
    if (family != AF_UNIX && family != AF_INET && family != AF_INET6) return false;
    const __u16 type = BPF_CORE_READ(sock, sk_type);
    const bool udp = type == SOCK_DGRAM && BPF_CORE_READ(sock, sk_protocol) == IPPROTO_UDP;
    if (family != AF_UNIX && type != SOCK_STREAM && !udp) return false;

    struct Socket entry;
    __builtin_memset(&entry, 0, sizeof(entry));
    struct socket* owner = BPF_CORE_READ(sock, sk_socket);
    struct file* file = BPF_CORE_READ(owner, file);
    entry.reported_retransmits = total_retransmits(address);
    entry.socket = (__u64)owner;
    entry.file = (__u64)file;
    entry.inode = (__u64)BPF_CORE_READ(file, f_inode);
    entry.record.socket_id = __sync_fetch_and_add(&state->last_socket_id, 1) + 1;
    if (bpf_core_field_exists(sock->__sk_common.skc_net.net))
        entry.record.netns_inode = BPF_CORE_READ(sock, __sk_common.skc_net.net, ns.inum);
    entry.record.datagram = type != SOCK_STREAM;
    entry.record.local.family = entry.record.remote.family = family;
    read_addresses(&entry.record, address);
    const long error = bpf_map_update_elem(&sockets, &key, &entry, BPF_NOEXIST);
    if (error && error != -EEXIST) COUNT(dropped_events);
    return true;
}

/// A socket and its inode are one allocation, so a single read usually covers the fields of both.
/// For another kind of file, the bytes before the inode are unrelated, which the fault-safe read tolerates.
GLOBAL_FUNCTION int key_of_file(__u64 file, struct SocketKey* key) {
    char* inode = (char*)BPF_CORE_READ((struct file*)file, f_inode);
    struct socket_alloc* owner = (struct socket_alloc*)(inode - bpf_core_field_offset(struct socket_alloc, vfs_inode));
    __u64 copy[26];
    if (!key || !inode || bpf_probe_read_kernel(copy, sizeof(copy), owner) != 0) return false;
#define OWNER_FIELD(type, field)                                                                                      \
    (bpf_core_field_offset(owner->field) < sizeof(copy) ? *(type*)((char*)copy + bpf_core_field_offset(owner->field)) \
                                                        : (type)BPF_CORE_READ(owner, field))
    if (OWNER_FIELD(__u64, socket.file) != file || (OWNER_FIELD(__u16, vfs_inode.i_mode) & S_IFMT) != S_IFSOCK)
        return false;
    key->sock = OWNER_FIELD(__u64, socket.sk);
    key->inode_number = OWNER_FIELD(__u64, vfs_inode.i_ino);
#undef OWNER_FIELD
    return key->sock != 0;
}

/// Finds or adds the socket, and attributes it to the current process.
static __always_inline struct Socket* use_socket(const struct SocketKey* key) {
    struct Socket* socket = bpf_map_lookup_elem(&sockets, key);
    if (!socket && add_socket(key->sock, key->inode_number)) socket = bpf_map_lookup_elem(&sockets, key);
    if (!socket) return 0;
    const struct ProcessKey process = current_process(record_process_seen);
    if (socket->announced && socket->record.pid == process.pid && socket->record.start_ns == process.start_ns)
        return socket;
    socket->announced = announce_process(&process);
    socket->record.pid = process.pid;
    socket->record.start_ns = process.start_ns;
    return socket;
}

/// As `use_socket`, for a descriptor of the current process. Sets `key`.
static __always_inline struct Socket* use_descriptor(__u32 fd, struct SocketKey* key) {
    struct fdtable* table = bpf_get_current_task_btf()->files->fdt;
    struct file* file = 0;
    if (fd >= table->max_fds) return 0;
    bpf_probe_read_kernel(&file, sizeof(file), table->fd + fd);
    if (!key_of_file((__u64)file, key)) return 0;
    struct Socket* socket = use_socket(key);
    const __u64 descriptor = descriptor_key(fd);
    if (socket && socket->descriptor != descriptor) {
        socket->descriptor = descriptor;
        bpf_map_update_elem(&descriptors, &descriptor, key, BPF_ANY);
    }
    return socket;
}

/// An event without payload, which the caller has to submit.
static __always_inline struct SocketRecord* reserve_event(const struct Socket* socket, int kind) {
    struct SocketRecord* record = reserve_record(sizeof(*record));
    if (!record) return 0;
    *record = socket->record;
    record->kind = kind;
    record->time_ns = bpf_ktime_get_ns();
    return record;
}

GLOBAL_FUNCTION int emit_event(const struct Socket* socket, int kind, int error) {
    struct SocketRecord* record = socket ? reserve_event(socket, kind) : 0;
    if (!record) return 0;
    record->error = error;
    submit_record(record, sizeof(*record));
    return 0;
}

static __always_inline void report_open(struct Socket* socket, enum RecordRole role) {
    socket->phase = phase_open;
    socket->record.role = role;
    emit_event(socket, record_open, 0);
}

/// Reports a client's connection as open if its handshake is still pending in the table.
static __always_inline void confirm_handshake(struct Socket* socket, __u64 sock) {
    if (socket->phase != phase_connecting) return;
    read_addresses(&socket->record, sock);
    report_open(socket, role_client);
}

/// Reports the bytes that an ignored stream has transferred in one direction since the last report.
static __always_inline void report_ignored_bytes(struct Socket* socket, bool sent) {
    const __u64 to = socket->offsets[0][sent];
    if (!socket->ignored || socket->record.datagram || socket->reported_offsets[sent] >= to) return;
    const __u64 from = __sync_lock_test_and_set(&socket->reported_offsets[sent], to);
    struct SocketRecord* record = from < to ? reserve_event(socket, record_data) : 0;
    if (!record) return;
    record->sent = sent;
    record->offset = from;
    record->missing_bytes = to - from;
    submit_record(record, sizeof(*record));
}

/// Reports the increase of the kernel's counter. Calls of the hook are no substitute: one can retransmit several
/// segments, and the kernel skips some.
GLOBAL_FUNCTION int report_retransmits(struct Socket* socket, __u64 sock) {
    if (!socket) return 0;
    const __u64 from = socket->reported_retransmits;
    const __u64 to = total_retransmits(sock);
    // Another CPU may be closing the socket, which clears sk_socket before it frees the counter.
    if (to == from || (__u64)BPF_CORE_READ((struct sock*)sock, sk_socket) != socket->socket) return 0;
    if (__sync_val_compare_and_swap(&socket->reported_retransmits, from, to) != from) return 0;
    // A disconnect resets the counter.
    struct SocketRecord* record = from < to ? reserve_event(socket, record_retransmit) : 0;
    if (!record) return 0;
    record->retransmitted_segments = to - from;
    submit_record(record, sizeof(*record));
    return 0;
}

/// No tracepoint reports the release of a socket, so this checks whether its structures still refer to each other.
/// They may have been freed, which the fault-safe reads tolerate.
static __always_inline bool is_released(const struct SocketKey* key, const struct Socket* socket) {
    struct socket* owner = (struct socket*)socket->socket;
    struct inode* inode = (struct inode*)socket->inode;
    if ((__u64)BPF_CORE_READ(owner, sk) != key->sock || BPF_CORE_READ(inode, i_ino) != key->inode_number) return true;
    // Before Linux 6.6, close defers the release until after its exit tracepoint.
    struct file* file = (struct file*)socket->file;
    long references = 1;
    if (bpf_core_field_exists(file->f_count)) bpf_core_read(&references, sizeof(references), &file->f_count);
    return references == 0;
}

/// Reports pending counts. If the last reference to the socket is gone, also reports that and removes the socket.
GLOBAL_FUNCTION int check_socket(__u64 address, __u64 inode_number) {
    const struct SocketKey key = {address, inode_number};
    struct Socket* socket = bpf_map_lookup_elem(&sockets, &key);
    if (!socket) return 0;
    const bool released = is_released(&key, socket);
    report_ignored_bytes(socket, false);
    report_ignored_bytes(socket, true);
    if (!released) return report_retransmits(socket, address);
    // The entry can be reused as soon as it is deleted. Of two concurrent callers, only one deletes it.
    const struct Socket last = *socket;
    if (bpf_map_delete_elem(&sockets, &key) != 0) return 0;
    if (last.phase == phase_connecting)
        emit_event(&last, record_connect_failed, ECANCELED);
    else if (last.phase == phase_open)
        emit_event(&last, record_close, last.closed_by_peer ? ECONNRESET : 0);
    return 0;
}

static long sweep_socket(void* map, const struct SocketKey* key, struct Socket* socket, void* context) {
    check_socket(key->sock, key->inode_number);
    return 0;
}

/// Never attached: Probes::maintain runs it. It finds the sockets released by exit, exec, dup2 or close_range.
SEC("raw_tp")
int sweep_sockets(void* context) {
    bpf_for_each_map_elem(&sockets, sweep_socket, 0, 0);
    return 0;
}
