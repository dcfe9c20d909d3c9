// Copies the payload of one call from the process's memory into the ring buffer.
#pragma once

#include "capture/probe/bpf/sockets.h"

enum {
    CHUNK_BYTES_MIN = 64,
    CHUNK_BYTES_MAX = 16 << 10,  // per event
    // Per call; the rest is reported as missing. Bulk data yields to requests as the ring buffer fills.
    CALL_BYTES_MAX = 1 << 20,
    CALL_BYTES_BUSY = 128 << 10,     // while it is a quarter full
    CALL_BYTES_CONGESTED = 4 << 10,  // while it is half full
    GATHERED_BYTES_MAX = 4 << 10,    // of a datagram in several parts
    GATHERED_PARTS_MAX = 8,
    COPY_STEPS_MAX = UIO_MAXIOV + CALL_BYTES_MAX / CHUNK_BYTES_MAX,
};

/// One stream transfer or one datagram. The caller sets `record`, `remaining_bytes`, and either `part` or the vector.
struct Transfer {
    struct SocketRecord record;
    __u64 remaining_bytes;
    __u64 budget_bytes;
    struct iovec part;  // what is left of the current part
    __u64 next_part;    // the address of an iovec
    __u64 parts_left;
};

static __always_inline bool load_next_part(struct Transfer* transfer) {
    if (transfer->parts_left == 0) return false;
    if (bpf_probe_read_user(&transfer->part, sizeof(transfer->part), (void*)transfer->next_part) != 0) return false;
    transfer->next_part += sizeof(struct iovec);
    transfer->parts_left--;
    return true;
}

/// Emits `length` bytes of the current part. A dropped event still advances the offset, which shows the gap.
GLOBAL_FUNCTION int emit_chunk(struct Transfer* transfer, __u64 length, __u64 missing_bytes) {
    if (!transfer) return 0;
    const __u64 offset = transfer->record.offset;
    transfer->record.offset += length + missing_bytes;
    transfer->remaining_bytes -= length + missing_bytes;
    // A reservation needs a constant size. The verifier follows each size class as a path of its own.
    __u64 capacity = CHUNK_BYTES_MIN;
    while (capacity < length && capacity < CHUNK_BYTES_MAX) {
        capacity *= 2;
        KEEP_IN_REGISTER(capacity);
    }
    struct SocketRecord* record = reserve_record(sizeof(*record) + capacity);
    if (!record) return 0;
    *record = transfer->record;
    __u64 copied = length;
    KEEP_IN_REGISTER(copied);
    if (copied > capacity || bpf_probe_read_user(record + 1, copied, (void*)transfer->part.base) != 0) copied = 0;
    record->offset = offset;
    record->copied_bytes = copied;
    record->missing_bytes = missing_bytes + length - copied;
    submit_record(record, sizeof(*record) + capacity);
    return 0;
}

/// Returns whether there is more to copy.
GLOBAL_FUNCTION int copy_stream_chunk(struct Transfer* transfer) {
    if (!transfer || transfer->budget_bytes == 0) return false;
    if (transfer->part.length == 0 && !load_next_part(transfer)) return false;
    const __u64 length = smaller(smaller(transfer->part.length, transfer->budget_bytes), CHUNK_BYTES_MAX);
    if (length == 0) return true;
    transfer->budget_bytes -= length;
    emit_chunk(transfer, length, transfer->budget_bytes == 0 ? transfer->remaining_bytes - length : 0);
    transfer->part.base += length;
    transfer->part.length -= length;
    return transfer->budget_bytes > 0;
}

/// A datagram is always one event, so its parts are joined.
GLOBAL_FUNCTION int gather_datagram(struct Transfer* transfer) {
    if (!transfer) return 0;
    // The verifier checks the largest position and the largest length independently, hence twice the size.
    const __u64 record_bytes = sizeof(struct SocketRecord) + 2 * GATHERED_BYTES_MAX;
    struct SocketRecord* record = reserve_record(record_bytes);
    if (!record) return 0;
    *record = transfer->record;
    volatile __u32* copied = &record->copied_bytes;
    for (int index = 0; index < GATHERED_PARTS_MAX && load_next_part(transfer); index++) {
        __u64 position = *copied;
        __u64 length = smaller(transfer->part.length, smaller(transfer->budget_bytes, GATHERED_BYTES_MAX) - position);
        KEEP_IN_REGISTER(position);
        KEEP_IN_REGISTER(length);
        if (position >= GATHERED_BYTES_MAX || length > GATHERED_BYTES_MAX) break;
        if (bpf_probe_read_user((char*)(record + 1) + position, length, (void*)transfer->part.base) != 0) break;
        *copied = position + length;
    }
    record->missing_bytes = transfer->remaining_bytes - *copied;
    submit_record(record, record_bytes);
    return 0;
}

static __always_inline void copy_datagram(struct Transfer* transfer) {
    if (transfer->parts_left > 1 && transfer->budget_bytes > 0) {
        gather_datagram(transfer);
        return;
    }
    load_next_part(transfer);
    const __u64 length = smaller(smaller(transfer->part.length, transfer->budget_bytes), CHUNK_BYTES_MAX);
    emit_chunk(transfer, length, transfer->remaining_bytes - length);
}

static __always_inline bool is_ignored(struct Socket* socket) {
    if (socket->ignored) return true;
    const __u32 zero = 0;
    const __u64* version = bpf_map_lookup_elem(&ignore_version, &zero);
    if (!version || *version == socket->ignore_version) return false;
    socket->ignore_version = *version;
    const __u64 id = socket->record.socket_id;
    if (!bpf_map_lookup_elem(&ignore_requests, &id)) return false;
    socket->reported_offsets[0] = socket->offsets[0][0];
    socket->reported_offsets[1] = socket->offsets[0][1];
    socket->ignored = true;
    bpf_map_delete_elem(&ignore_requests, &id);
    return true;
}

GLOBAL_FUNCTION int limit_by_ring_usage(struct Transfer* transfer) {
    if (!transfer) return 0;
    const __u64 used = bpf_ringbuf_query(&events, BPF_RB_AVAIL_DATA);
    const __u64 size = bpf_ringbuf_query(&events, BPF_RB_RING_SIZE);
    const __u64 limit = used > size / 2 ? CALL_BYTES_CONGESTED : CALL_BYTES_BUSY;
    if (used <= size / 4 || transfer->budget_bytes <= limit) return 0;
    transfer->budget_bytes = limit;
    COUNT(truncated_calls);
    return 0;
}

GLOBAL_FUNCTION int emit_transfer(struct Socket* socket, struct Transfer* transfer) {
    if (!socket || !transfer || transfer->remaining_bytes == 0) return 0;
    struct SocketRecord* record = &transfer->record;
    const bool ignored = !record->decrypted && is_ignored(socket);
    __u64* offset = &socket->offsets[record->decrypted & 1][record->sent & 1];
    record->offset = __sync_fetch_and_add(offset, transfer->remaining_bytes);
    if (ignored && !record->datagram) return 0;

    record->kind = record_data;
    record->time_ns = bpf_ktime_get_ns();
    transfer->budget_bytes = ignored ? 0 : smaller(transfer->remaining_bytes, CALL_BYTES_MAX);
    if (transfer->budget_bytes > CALL_BYTES_CONGESTED) limit_by_ring_usage(transfer);
    if (record->datagram) {
        copy_datagram(transfer);
        return 0;
    }
    if (transfer->remaining_bytes <= smaller(smaller(transfer->part.length, transfer->budget_bytes), CHUNK_BYTES_MAX))
        return emit_chunk(transfer, transfer->remaining_bytes, 0);
    for (int step = 0; step < COPY_STEPS_MAX; step++) {
        if (!copy_stream_chunk(transfer)) break;
    }
    if (transfer->remaining_bytes > 0) emit_chunk(transfer, 0, transfer->remaining_bytes);
    return 0;
}
