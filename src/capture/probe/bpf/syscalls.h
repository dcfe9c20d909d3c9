// Socket events from the exit of system calls.
#pragma once

#include "capture/probe/bpf/go_tls.h"

enum Layout {
    layout_buffer,    // fd, buffer, length
    layout_vector,    // fd, iovec array, count
    layout_message,   // fd, msghdr
    layout_messages,  // fd, mmsghdr array
    layout_none,      // the bytes never pass through the process's memory
};

struct DataCall {
    long result;
    __u64 pointer;
    __u64 count;
    __u64 address;    // of the sockaddr of sendto and recvfrom
    __u64 goroutine;  // if the caller is a Go program
    __u32 fd;
    __u32 flags;
    __u32 layout;
    __u32 sent;
};

/// Emits the transfer of a call, or message `index` of sendmmsg and recvmmsg.
GLOBAL_FUNCTION int trace_transfer(const struct DataCall* call,
                                   const struct SocketKey* key,
                                   struct Socket* socket,
                                   int index) {
    if (!call || !key || !socket) return 0;
    struct Transfer transfer = {.record = socket->record, .remaining_bytes = call->result > 0 ? call->result : 0};
    __u64 address = call->address;
    transfer.record.sent = call->sent;
    if (call->layout == layout_buffer) {
        transfer.part = (struct iovec){call->pointer, call->count};
    } else if (call->layout == layout_vector) {
        transfer.next_part = call->pointer;
        transfer.parts_left = call->count;
    } else if (call->layout != layout_none) {
        struct mmsghdr message = {};
        const void* source = (struct mmsghdr*)call->pointer + index;
        if (call->layout == layout_messages) {
            bpf_probe_read_user(&message, sizeof(message), source);
            transfer.remaining_bytes = call->result > 0 ? message.transferred_bytes : 0;
        } else {
            bpf_probe_read_user(&message, __builtin_offsetof(struct mmsghdr, transferred_bytes), source);
        }
        transfer.next_part = message.parts;
        transfer.parts_left = message.part_count;
        address = message.name_length ? message.name : 0;
    }
    if (transfer.record.datagram) {
        read_user_address(&transfer.record, address);
    } else {
        // With MSG_TRUNC, TCP discards the bytes and leaves the buffer untouched.
        if (!call->sent && (call->flags & MSG_TRUNC) && transfer.record.local.family != AF_UNIX)
            transfer.part.length = transfer.parts_left = 0;
        if (tls_enabled()) {
            note_tls_socket(key, socket, &transfer);
            note_go_socket(call->goroutine, key, socket, &transfer);
        }
    }
    return emit_transfer(socket, &transfer);
}

static __always_inline bool is_unreachable(long error) {
    return error == ECONNREFUSED || error == EHOSTUNREACH || error == ENETUNREACH;
}

/// Reports the ICMP error that a connected datagram socket has received.
GLOBAL_FUNCTION int report_unreachable(struct Socket* socket, __u64 sock, int error) {
    if (!socket || !socket->record.datagram || socket->ignored || socket->phase != phase_open) return 0;
    read_addresses(&socket->record, sock);
    return socket->record.remote.port ? emit_event(socket, record_connect_failed, error) : 0;
}

GLOBAL_FUNCTION int trace_data(const struct DataCall* call) {
    if (!call || (!call->sent && (call->flags & (MSG_PEEK | MSG_ERRQUEUE)))) return 0;
    const bool unreachable = is_unreachable(-call->result);
    // A call that would block transfers nothing, but it identifies the socket of an SSL call.
    if (call->result <= 0 && !unreachable && !(call->result == -EAGAIN && in_tls_call())) return 0;
    struct SocketKey key = {};
    struct Socket* socket = use_descriptor(call->fd, &key);
    if (!socket) return 0;
    if (unreachable) return report_unreachable(socket, key.sock, -call->result);
    // A datagram socket can be bound or connected again at any time.
    if (socket->record.datagram) read_addresses(&socket->record, key.sock);
    if (socket->phase != phase_open && call->result > 0) {
        confirm_handshake(socket, key.sock);  // TCP Fast Open, or a skipped hook
        socket->phase = phase_open;
    }
    trace_transfer(call, &key, socket, 0);
    if (call->layout != layout_messages) return 0;
    for (int index = 1; index < UIO_MAXIOV && index < *(volatile long*)&call->result; index++)
        trace_transfer(call, &key, socket, index);
    return 0;
}

static __always_inline bool is_connect_failure(const struct Socket* socket, long error) {
    if (error == EINPROGRESS || error == EALREADY || error == EINTR || error >= ERESTARTSYS) return false;
    // The C library probes for routes with UDP sockets, and for daemons such as nscd with paths that do not exist.
    return !socket->record.datagram && error != ENOENT && error != EISCONN;
}

GLOBAL_FUNCTION int trace_connect(__u32 fd, __u64 address, long result) {
    report_tls_client();
    struct SocketKey key = {};
    struct Socket* socket = use_descriptor(fd, &key);
    if (!socket || socket->phase == phase_open) return 0;
    if (result == 0) {
        read_addresses(&socket->record, key.sock);
        report_open(socket, role_client);
    } else if (is_connect_failure(socket, -result)) {
        if (socket->phase != phase_handshake_failed) {
            socket->record.role = role_client;
            read_user_address(&socket->record, address);
            emit_event(socket, record_connect_failed, -result);
        }
        socket->phase = phase_failed;
    }
    return 0;
}

GLOBAL_FUNCTION int trace_accept(long result) {
    struct SocketKey key = {};
    struct Socket* socket = result >= 0 ? use_descriptor(result, &key) : 0;
    if (socket) report_open(socket, role_server);
    return 0;
}

GLOBAL_FUNCTION int trace_close(__u32 fd) {
    const __u64 descriptor = descriptor_key(fd);
    const struct SocketKey* known = bpf_map_lookup_elem(&descriptors, &descriptor);
    if (!known) return 0;
    const struct SocketKey key = *known;
    bpf_map_delete_elem(&descriptors, &descriptor);
    struct Socket* socket = bpf_map_lookup_elem(&sockets, &key);
    if (socket) socket->descriptor = 0;
    if (socket && socket->record.datagram) {
        // glibc's resolver closes on POLLERR without reading the error. A UDP socket is freed an RCU grace period later.
        struct sock* sock = (struct sock*)key.sock;
        const int error = BPF_CORE_READ(sock, sk_err);
        if (is_unreachable(error)) report_unreachable(socket, key.sock, error);
    }
    return check_socket(key.sock, key.inode_number);
}

static __always_inline int trace_call(struct DataCall* call, bool sent, enum Layout layout, __u32 flags) {
    call->sent = sent;
    call->layout = layout;
    call->flags = flags;
    return trace_data(call);
}

static __always_inline int trace_splice(struct DataCall* call, __u32 from_fd, __u32 to_fd) {
    call->fd = from_fd;
    trace_call(call, false, layout_none, 0);
    call->fd = to_fd;
    return trace_call(call, true, layout_none, 0);
}

static __always_inline int trace_syscall(struct pt_regs* registers, long result) {
    const __u64 arguments[] = SYSCALL_ARGUMENTS(registers);
    struct DataCall call = {.result = result, .fd = arguments[0], .pointer = arguments[1], .count = arguments[2]};
    call.goroutine = GO_GOROUTINE(registers);
    switch (SYSCALL_NUMBER(registers)) {
        case __NR_read: return trace_call(&call, false, layout_buffer, 0);
        case __NR_write: return trace_call(&call, true, layout_buffer, 0);
        case __NR_readv:
        case __NR_preadv2: return trace_call(&call, false, layout_vector, 0);
        case __NR_writev:
        case __NR_pwritev2: return trace_call(&call, true, layout_vector, 0);
        case __NR_recvfrom: call.address = arguments[4]; return trace_call(&call, false, layout_buffer, arguments[3]);
        case __NR_sendto: call.address = arguments[4]; return trace_call(&call, true, layout_buffer, arguments[3]);
        case __NR_recvmsg: return trace_call(&call, false, layout_message, arguments[2]);
        case __NR_sendmsg: return trace_call(&call, true, layout_message, arguments[2]);
        case __NR_recvmmsg: return trace_call(&call, false, layout_messages, arguments[3]);
        case __NR_sendmmsg: return trace_call(&call, true, layout_messages, arguments[3]);
        case __NR_sendfile: return trace_splice(&call, arguments[1], arguments[0]);
        case __NR_splice: return trace_splice(&call, arguments[0], arguments[2]);
        case __NR_connect: return trace_connect(arguments[0], arguments[1], result);
        case __NR_accept:
        case __NR_accept4: return trace_accept(result);
        case __NR_close: return trace_close(arguments[0]);
        default: return 0;
    }
}

SEC("tp_btf/sys_exit")
int syscall_exit(__u64* context) {
    if (!in_scope()) return 0;
    struct pt_regs* registers = (struct pt_regs*)context[0];
    if (!SYSCALL_IS_32_BIT(registers)) trace_syscall(registers, (long)context[1]);
    return 0;
}
