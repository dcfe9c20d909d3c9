// The ring buffer to user space, and the counters.
#pragma once

#include "capture/probe/bpf/kernel.h"
#include "capture/probe/bpf/records.h"

enum { WAKEUP_BYTES = 1 << 20 };  // the reader is woken once per this many pending bytes, and otherwise by its timeout

struct {
    __uint(type, BPF_MAP_TYPE_RINGBUF);
    __uint(max_entries, 4096);  // the loader sets the size
} events SEC(".maps");

BPF_MAP(shared, BPF_MAP_TYPE_ARRAY, __u32, struct SharedState, 1, 0);

static __always_inline struct SharedState* shared_state(void) {
    const __u32 zero = 0;
    return bpf_map_lookup_elem(&shared, &zero);
}

#define COUNT(counter)                                             \
    do {                                                           \
        struct SharedState* counters = shared_state();             \
        if (counters) __sync_fetch_and_add(&counters->counter, 1); \
    } while (0)

static __always_inline void* reserve_record(__u64 bytes) {
    void* record = bpf_ringbuf_reserve(&events, bytes, 0);
    if (!record) COUNT(dropped_events);
    return record;
}

static __always_inline void submit_record(void* record, __u64 bytes) {
    const __u64 pending = bpf_ringbuf_query(&events, BPF_RB_AVAIL_DATA);
    const bool crossed = pending >= WAKEUP_BYTES && pending % WAKEUP_BYTES < bytes + BPF_RINGBUF_HDR_SZ;
    bpf_ringbuf_submit(record, crossed ? BPF_RB_FORCE_WAKEUP : BPF_RB_NO_WAKEUP);
}
