// The plaintext of Go's crypto/tls. A goroutine can change threads and move its stack within a call, so calls are keyed by
// goroutine. The only assumed layout is that a goroutine's descriptor begins with the bounds of its stack.
#pragma once

#include "capture/probe/bpf/openssl.h"

enum GoCallKind { go_call_none, go_call_handshake, go_call_read, go_call_write, go_call_reported_write };

struct GoStack {
    __u64 low;
    __u64 high;
};

struct GoCall {
    __u64 connection;  // a *tls.Conn, which is on the heap and never moves
    __u64 buffer;
    struct GoStack stack;  // at the entry
    __u64 kind;
};

// Every idle connection has a pending Read. Finished calls stay, because a probe can be attached twice to one file, through
// two overlay mounts.
BPF_MAP(go_calls, BPF_MAP_TYPE_LRU_HASH, struct TlsSessionKey, struct GoCall, 32768, 0);

static __always_inline struct GoCall* find_go_call(__u64 goroutine) {
    const struct TlsSessionKey key = tls_session_key(goroutine);
    return bpf_map_lookup_elem(&go_calls, &key);
}

static __always_inline void store_go_call(__u64 goroutine, const struct GoCall* call) {
    const struct TlsSessionKey key = tls_session_key(goroutine);
    bpf_map_update_elem(&go_calls, &key, call, BPF_ANY);
}

static __always_inline struct Socket* socket_of_go_connection(__u64 connection) {
    const struct TlsSessionKey session = tls_session_key(connection);
    const struct SocketKey* key = bpf_map_lookup_elem(&tls_sessions, &session);
    return key ? bpf_map_lookup_elem(&sockets, key) : 0;
}

/// Called for each system call on a stream. A connection's socket is the first one on which one of its calls transfers a TLS
/// record, so any wrapper of net.Conn works.
GLOBAL_FUNCTION int note_go_socket(__u64 goroutine,
                                   const struct SocketKey* key,
                                   struct Socket* socket,
                                   const struct Transfer* transfer) {
    if (!key || !socket || !transfer) return 0;
    struct GoCall* call = find_go_call(goroutine);
    if (!call || call->kind == go_call_none || socket_of_go_connection(call->connection)) return 0;
    const int type = tls_record_type(transfer);
    if (!type) return 0;
    if (call->kind == go_call_handshake) {
        // The end of a handshake has no probe, so this call may be one that failed long ago.
        if (type != TLS_HANDSHAKE || socket->has_tls_session) return 0;
        call->kind = go_call_none;
    }
    bind_tls_session(call->connection, key, socket);
    return 0;
}

/// A new connection can have the address of one that was garbage-collected.
SEC("uprobe")
int go_handshake(struct pt_regs* registers) {
    if (!in_scope() || !is_tls_selected()) return 0;
    const __u64 arguments[] = GO_ARGUMENTS(registers);
    const struct TlsSessionKey session = tls_session_key(arguments[0]);
    bpf_map_delete_elem(&tls_sessions, &session);
    const __u64 goroutine = GO_GOROUTINE(registers);
    struct GoCall* outer = find_go_call(goroutine);
    if (outer && outer->kind != go_call_none && outer->connection == arguments[0]) {
        // Read and Write perform a handshake that is still due.
        if (outer->kind == go_call_reported_write) outer->kind = go_call_write;
        return 0;
    }
    const struct GoCall call = {.connection = arguments[0], .kind = go_call_handshake};
    store_go_call(goroutine, &call);
    return 0;
}

static __always_inline int enter_go_call(struct pt_regs* registers, enum GoCallKind kind) {
    if (!in_scope() || !is_tls_selected()) return 0;
    const __u64 arguments[] = GO_ARGUMENTS(registers);
    const __u64 goroutine = GO_GOROUTINE(registers);
    struct GoCall call = {.connection = arguments[0], .buffer = arguments[1], .kind = kind};
    bpf_probe_read_user(&call.stack, sizeof(call.stack), (void*)goroutine);
    if (kind == go_call_write) {
        const struct GoCall* same = find_go_call(goroutine);
        if (same && same->kind == go_call_reported_write && same->connection == call.connection) return 0;
        // Another goroutine can read the response before Write returns, so a write is reported now if possible.
        struct Socket* socket = socket_of_go_connection(call.connection);
        __u8 first = 0;
        if (socket && bpf_probe_read_user(&first, sizeof(first), (void*)call.buffer) == 0) {
            emit_plaintext(socket, call.buffer, arguments[2], true);
            call.kind = go_call_reported_write;
        }
    }
    store_go_call(goroutine, &call);
    return 0;
}

SEC("uprobe")
int go_read(struct pt_regs* registers) {
    return enter_go_call(registers, go_call_read);
}

SEC("uprobe")
int go_write(struct pt_regs* registers) {
    return enter_go_call(registers, go_call_write);
}

/// On each return instruction of Read and Write.
SEC("uprobe")
int go_return(struct pt_regs* registers) {
    if (!in_scope() || !is_tls_selected()) return 0;
    const __u64 goroutine = GO_GOROUTINE(registers);
    const long bytes = FUNCTION_RESULT(registers);
    struct GoCall* pending = find_go_call(goroutine);
    if (!pending) {
        if (bytes > 0) COUNT(unmapped_tls_calls);
        return 0;
    }
    struct GoCall call = *pending;
    pending->kind = go_call_none;
    if (bytes <= 0 || (call.kind != go_call_read && call.kind != go_call_write)) return 0;
    struct Socket* socket = socket_of_go_connection(call.connection);
    struct GoStack stack = {};
    if (!socket || bpf_probe_read_user(&stack, sizeof(stack), (void*)goroutine) != 0) {
        COUNT(unmapped_tls_calls);
        return 0;
    }
    // A buffer on the stack has moved with it.
    if (call.buffer >= call.stack.low && call.buffer < call.stack.high) call.buffer += stack.high - call.stack.high;
    emit_plaintext(socket, call.buffer, bytes, call.kind == go_call_write);
    return 0;
}
