// The sample that a CPU is assembling.
#pragma once

#include "capture/probe/bpf/kernel.h"
#include "capture/profile/bpf/samples.h"

struct Scratch {
    struct PythonLayout python;
    __u64 python_frame;  // the next one to read
    struct Sample sample;
    char tail[PYTHON_FRAMES_MAX * sizeof(struct PythonFrame) + STACK_PAGES_MAX * STACK_PAGE_BYTES];
};

// Too large for a per-CPU map. The loader sets the number of CPUs.
BPF_MAP(scratch, BPF_MAP_TYPE_ARRAY, __u32, struct Scratch, 1, 0);

static __always_inline struct Scratch* own_scratch(void) {
    const __u32 cpu = bpf_get_smp_processor_id();
    return bpf_map_lookup_elem(&scratch, &cpu);
}

#pragma clang attribute push(__attribute__((preserve_access_index)), apply_to = record)
#if defined(BELFRY_ARCH_x86_64)
struct pt_regs___profile {
    unsigned long ip, sp, bp;
    unsigned short cs;
};
struct thread_struct___profile {
    unsigned long fsbase;
};
#else
struct pt_regs___profile {
    __u64 regs[31];
    __u64 sp, pc, pstate;
};
struct thread_struct___profile {
    struct {
        unsigned long tp_value;
    } uw;
};
#endif
struct task_struct___profile {
    __u64 self_exec_id;
    struct thread_struct___profile thread;
};
#pragma clang attribute pop

static __always_inline struct task_struct___profile* sampled_task(void) {
    return (struct task_struct___profile*)bpf_get_current_task_btf();
}
