// The layout that the profiler's BPF program (C) shares with its reader (C++).
#pragma once

#include <linux/types.h>

#ifdef __cplusplus
namespace belfry::ebpf {
#endif

enum {
    USER_FRAMES_MAX = 127,  // the default of kernel.perf_event_max_stack
    KERNEL_FRAMES_MAX = 64,
};

/// A value of the map `stacks`, whose key is a hash of all fields but `count`. Frames are leaf first and zero-padded.
struct SampledStack {
    __u64 count;
    __u64 start_ns;  // of the process, since boot
    __u64 pid;
    __u64 user[USER_FRAMES_MAX];
    __u64 kernel[KERNEL_FRAMES_MAX];
};

#ifdef __cplusplus
}  // namespace belfry::ebpf
#endif
