// The plaintext of SSL_read, SSL_write and their _ex forms. It assumes no layout of OpenSSL's structures, so any version works.
#pragma once

#include "capture/probe/bpf/payload.h"

struct TlsThread {
    __u64 ssl;  // of the call in progress; 0 between calls
    __u64 buffer;
    __u64 count_address;  // where an _ex function stores its byte count; 0 for the other functions
    __u64 starting_ssl;   // of the last call, if it found neither data nor a socket
    struct SocketKey last_socket;
    __u8 sent;
    __u8 call_used_socket;
};

struct TlsSessionKey {
    __u64 ssl;
    __u64 pid;
    __u64 start_ns;
};

struct TlsHelloKey {
    __u64 random;  // the first bytes of the client's
    __u32 pid;
    __u32 sent;
};

enum {
    TLS_HANDSHAKE = 22,  // a record type
    HELLO_RANDOM_AT = 11,
    HELLO_OFFSET_MAX = 4096,  // in the stream, where it can follow STARTTLS or CONNECT
    SSL_SEARCHED_WORDS = 96,
};

BPF_MAP(tls_hellos, BPF_MAP_TYPE_LRU_HASH, struct TlsHelloKey, struct SocketKey, 16384, 0);
BPF_MAP(tls_threads, BPF_MAP_TYPE_LRU_HASH, __u64, struct TlsThread, 4096, 0);
BPF_MAP(tls_sessions, BPF_MAP_TYPE_LRU_HASH, struct TlsSessionKey, struct SocketKey, 16384, 0);

// The PIDs of selected processes at their first connect, for TlsProbes.
struct {
    __uint(type, BPF_MAP_TYPE_RINGBUF);
    __uint(max_entries, 64 << 10);
} tls_clients SEC(".maps");

static __always_inline bool tls_enabled(void) {
    const struct SharedState* state = shared_state();
    return state && state->tls_enabled;
}

/// A client such as curl exits before a scan of /proc finds its libraries. A fork has those of its parent.
GLOBAL_FUNCTION int report_tls_client(void) {
    if (!tls_enabled() || (bpf_get_current_task_btf()->group_leader->flags & PF_FORKNOEXEC) || !is_tls_selected())
        return 0;
    struct ProcessKey process = current_process(record_tls_client);
    if (mark_reported(&process)) bpf_ringbuf_output(&tls_clients, &process.pid, sizeof(process.pid), 0);
    return 0;
}

static __always_inline struct TlsThread* find_tls_thread(void) {
    const __u64 id = bpf_get_current_pid_tgid();
    return bpf_map_lookup_elem(&tls_threads, &id);
}

static __always_inline struct TlsThread* find_or_add_tls_thread(void) {
    struct TlsThread* thread = find_tls_thread();
    if (thread) return thread;
    const __u64 id = bpf_get_current_pid_tgid();
    struct TlsThread empty;
    __builtin_memset(&empty, 0, sizeof(empty));
    bpf_map_update_elem(&tls_threads, &id, &empty, BPF_NOEXIST);
    return find_tls_thread();
}

static __always_inline bool in_tls_call(void) {
    const struct TlsThread* thread = tls_enabled() ? find_tls_thread() : 0;
    return thread && thread->ssl;
}

static __always_inline struct TlsSessionKey tls_session_key(__u64 ssl) {
    return (struct TlsSessionKey){.ssl = ssl, .pid = bpf_get_current_pid_tgid() >> 32, .start_ns = current_start_ns()};
}

static __always_inline void bind_tls_session(__u64 ssl, const struct SocketKey* key, struct Socket* socket) {
    const struct TlsSessionKey session = tls_session_key(ssl);
    const struct SocketKey value = *key;
    socket->has_tls_session = true;
    bpf_map_update_elem(&tls_sessions, &session, &value, BPF_ANY);
}

static __always_inline bool has_received(const struct Socket* socket) {
    return socket->offsets[0][0] != 0;
}

static __always_inline const char* payload_address(const struct Transfer* transfer) {
    __u64 address = transfer->part.base;
    if (transfer->parts_left > 0) bpf_probe_read_user(&address, sizeof(address), (void*)transfer->next_part);
    return (const char*)address;
}

/// Remembers the socket of a ClientHello by its random value (RFC 8446, section 4.1.2).
static __always_inline void note_client_hello(const struct SocketKey* key,
                                              const struct Socket* socket,
                                              const struct Transfer* transfer) {
    struct TlsHelloKey hello = {.pid = bpf_get_current_pid_tgid() >> 32, .sent = transfer->record.sent & 1};
    if (socket->carries_tls || socket->offsets[0][transfer->record.sent & 1] > HELLO_OFFSET_MAX ||
        transfer->remaining_bytes < HELLO_RANDOM_AT + sizeof(hello.random))
        return;
    const char* address = payload_address(transfer);
    __u8 header[6] = {};
    bpf_probe_read_user(header, sizeof(header), address);
    if (header[0] != TLS_HANDSHAKE || header[1] != 3 || header[5] != 1) return;
    bpf_probe_read_user(&hello.random, sizeof(hello.random), address + HELLO_RANDOM_AT);
    const struct SocketKey value = *key;
    bpf_map_update_elem(&tls_hellos, &hello, &value, BPF_ANY);
}

/// Binds the SSL object if this word of it is the random value of a ClientHello, as one is from OpenSSL 3.0 on.
GLOBAL_FUNCTION int bind_by_client_random(__u64 ssl, __u32 word) {
    struct TlsHelloKey hello = {.pid = bpf_get_current_pid_tgid() >> 32};
    bpf_probe_read_user(&hello.random, sizeof(hello.random), (__u64*)ssl + word);
    if (hello.random == 0) return false;
    const struct SocketKey* key = bpf_map_lookup_elem(&tls_hellos, &hello);
    hello.sent = true;
    const struct SocketKey* sender = bpf_map_lookup_elem(&tls_hellos, &hello);
    if (sender) {
        KEEP_IN_REGISTER(key);
        if (key) return false;  // the process has connected to itself
        key = sender;
    }
    struct Socket* socket = key ? bpf_map_lookup_elem(&sockets, key) : 0;
    if (!socket || socket->has_tls_session) return false;
    bind_tls_session(ssl, key, socket);
    return true;
}

/// The type of the TLS record whose header begins the transfer (RFC 8446, section 5.1); 0 if there is none.
static __always_inline int tls_record_type(const struct Transfer* transfer) {
    if (transfer->remaining_bytes < 2) return 0;
    __u8 header[2] = {};
    bpf_probe_read_user(header, sizeof(header), payload_address(transfer));
    return header[0] >= 20 && header[0] <= 23 && header[1] == 3 ? header[0] : 0;
}

static __always_inline bool starts_tls_stream(const struct Socket* socket, const struct Transfer* transfer) {
    return socket->offsets[0][transfer->record.sent & 1] == 0 && tls_record_type(transfer);
}

/// Called for each system call on a stream, to learn which socket belongs to the thread's SSL object.
GLOBAL_FUNCTION int note_tls_socket(const struct SocketKey* key,
                                    struct Socket* socket,
                                    const struct Transfer* transfer) {
    if (!key || !socket || !transfer) return 0;
    note_client_hello(key, socket, transfer);
    const bool starts = starts_tls_stream(socket, transfer);
    if (starts) socket->carries_tls = true;
    struct TlsThread* thread = socket->carries_tls ? find_or_add_tls_thread() : find_tls_thread();
    if (!thread || (!thread->ssl && !socket->carries_tls)) return 0;
    // Node.js starts a handshake with SSL_read, and then sends the ClientHello itself.
    if (starts && thread->starting_ssl && transfer->record.sent && !has_received(socket))
        bind_tls_session(thread->starting_ssl, key, socket);
    thread->starting_ssl = 0;
    thread->last_socket = *key;
    thread->call_used_socket = thread->ssl != 0;
    return 0;
}

/// The socket of an SSL call is the one that the call itself used, or else the one already known for the SSL object.
/// A first call can use none, because of read-ahead or a memory BIO. Unless the client's random value identifies the socket, an
/// SSL_read then follows the thread's last transfer on a TLS socket that has received data and has no other SSL object.
static __always_inline struct Socket* socket_of_tls_call(const struct TlsThread* thread, __u64 ssl) {
    const struct TlsSessionKey session = tls_session_key(ssl);
    const struct SocketKey* known = bpf_map_lookup_elem(&tls_sessions, &session);
    if (!known && !thread->call_used_socket) {
        for (__u32 word = 0; word < SSL_SEARCHED_WORDS; word++) {
            if (bind_by_client_random(ssl, word)) break;
        }
        known = bpf_map_lookup_elem(&tls_sessions, &session);
    }
    struct Socket* previous = known ? bpf_map_lookup_elem(&sockets, known) : 0;
    if (previous && !thread->call_used_socket) return previous;
    struct Socket* socket = bpf_map_lookup_elem(&sockets, &thread->last_socket);
    if (!socket || (!thread->call_used_socket && (thread->sent || socket->has_tls_session || !has_received(socket))))
        return 0;
    if (!previous || previous->record.socket_id != socket->record.socket_id)
        bind_tls_session(ssl, &thread->last_socket, socket);
    return socket;
}

GLOBAL_FUNCTION int emit_plaintext(struct Socket* socket, __u64 buffer, __u64 bytes, int sent) {
    if (!socket) return 0;
    const struct ProcessKey process = current_process(record_process_seen);
    announce_process(&process);
    struct Transfer transfer = {.record = socket->record, .remaining_bytes = bytes, .part = {buffer, bytes}};
    transfer.record.pid = process.pid;
    transfer.record.start_ns = process.start_ns;
    transfer.record.sent = sent;
    transfer.record.decrypted = true;
    emit_transfer(socket, &transfer);
    return 0;
}

/// `count_argument`: the index of the pointer to the byte count, or 0 if the function returns the count.
static __always_inline int enter_tls_call(struct pt_regs* registers, bool sent, int count_argument) {
    if (!in_scope() || !is_tls_selected()) return 0;
    const __u64 arguments[] = FUNCTION_ARGUMENTS(registers);
    struct TlsThread* thread = find_or_add_tls_thread();
    if (!thread) return 0;
    thread->ssl = arguments[0];
    thread->starting_ssl = 0;
    thread->buffer = arguments[1];
    thread->count_address = count_argument ? arguments[count_argument] : 0;
    thread->sent = sent;
    thread->call_used_socket = false;
    return 0;
}

SEC("uprobe")
int ssl_read(struct pt_regs* registers) {
    return enter_tls_call(registers, false, 0);
}

SEC("uprobe")
int ssl_read_ex(struct pt_regs* registers) {
    return enter_tls_call(registers, false, 3);
}

SEC("uprobe")
int ssl_write(struct pt_regs* registers) {
    return enter_tls_call(registers, true, 0);
}

SEC("uprobe")
int ssl_write_ex(struct pt_regs* registers) {
    return enter_tls_call(registers, true, 3);
}

SEC("uprobe")
int ssl_write_ex2(struct pt_regs* registers) {
    return enter_tls_call(registers, true, 4);
}

/// On each return instruction, or as a uretprobe.
SEC("uprobe")
int ssl_return(struct pt_regs* registers) {
    if (!in_scope() || !is_tls_selected()) return 0;
    struct TlsThread* thread = find_tls_thread();
    if (!thread || !thread->ssl) return 0;
    const __u64 ssl = thread->ssl;
    thread->ssl = 0;
    struct Socket* socket = socket_of_tls_call(thread, ssl);
    const int result = (int)FUNCTION_RESULT(registers);
    if (result <= 0 && !socket) thread->starting_ssl = ssl;
    if (result <= 0) return 0;
    if (!socket) {
        COUNT(unmapped_tls_calls);
        return 0;
    }
    __u64 bytes = result;
    if (thread->count_address) bpf_probe_read_user(&bytes, sizeof(bytes), (void*)thread->count_address);
    return emit_plaintext(socket, thread->buffer, bytes, thread->sent);
}

SEC("uprobe")
int ssl_free(struct pt_regs* registers) {
    if (!in_scope() || !is_tls_selected()) return 0;
    const __u64 arguments[] = FUNCTION_ARGUMENTS(registers);
    const struct TlsSessionKey session = tls_session_key(arguments[0]);
    bpf_map_delete_elem(&tls_sessions, &session);
    return 0;
}
