// TCP state changes and retransmits. These hooks also run in interrupts, where the current task is unrelated to the
// socket. Their scope filter is therefore the socket table, which holds only sockets that a task in the scope has used.
#pragma once

#include "capture/probe/bpf/sockets.h"

/// False for a socket without a descriptor: one of the kernel's own, or one not yet accepted or already closed.
static __always_inline bool key_of_sock(struct sock* sock, struct SocketKey* key) {
    bpf_probe_read_kernel(&key->sock, sizeof(key->sock), &sock->sk_socket->sk);
    key->inode_number = sock->sk_socket->file->f_inode->i_ino;
    // An MPTCP subflow shares the descriptor of its parent.
    return key->inode_number != 0 && key->sock == (__u64)sock;
}

static __always_inline struct Socket* traced_socket(struct sock* sock, struct SocketKey* key) {
    return key_of_sock(sock, key) ? bpf_map_lookup_elem(&sockets, key) : 0;
}

/// Runs inside connect, so the current task owns the socket.
static __always_inline void start_handshake(struct sock* sock) {
    if (!in_scope()) return;
    struct SocketKey key = {};
    struct Socket* socket = key_of_sock(sock, &key) ? use_socket(&key) : 0;
    if (!socket) return;
    socket->phase = phase_connecting;
    socket->record.role = role_client;
    read_addresses(&socket->record, key.sock);
}

static __always_inline void finish_handshake(struct sock* sock, int state) {
    struct SocketKey key = {};
    struct Socket* socket = traced_socket(sock, &key);
    if (!socket || socket->phase != phase_connecting) return;
    if (state == BPF_TCP_ESTABLISHED) {
        confirm_handshake(socket, key.sock);
    } else if (state == BPF_TCP_CLOSE && sock->sk_err != 0) {
        // Without sk_err, connect is about to return an error or the process is closing the socket.
        socket->phase = phase_handshake_failed;
        emit_event(socket, record_connect_failed, sock->sk_err);
    }
}

static __always_inline void leave_established(struct sock* sock, int state) {
    struct SocketKey key = {};
    struct Socket* socket = traced_socket(sock, &key);
    if (!socket) return;
    confirm_handshake(socket, key.sock);  // the kernel can skip the hook of a handshake that completes in an interrupt
    if (state == BPF_TCP_CLOSE_WAIT || sock->sk_err != 0) socket->closed_by_peer = true;
}

SEC("tp_btf/inet_sock_set_state")
int tcp_state(__u64* context) {
    const int from = context[1];
    const int to = context[2];
    if (to == BPF_TCP_SYN_SENT)
        start_handshake((struct sock*)context[0]);
    else if (from == BPF_TCP_SYN_SENT)
        finish_handshake((struct sock*)context[0], to);
    else if (from == BPF_TCP_ESTABLISHED)
        leave_established((struct sock*)context[0], to);
    return 0;
}

SEC("tp_btf/tcp_retransmit_skb")
int tcp_retransmit(__u64* context) {
    struct SocketKey key = {};
    struct Socket* socket = traced_socket((struct sock*)context[0], &key);
    if (!socket) return 0;
    if (socket->phase == phase_connecting) read_addresses(&socket->record, key.sock);
    return report_retransmits(socket, key.sock);
}
