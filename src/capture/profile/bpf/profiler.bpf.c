// The CPU profiler: reports the stacks that a cpu-clock perf event interrupts. On other architectures it is empty.
#if defined(BELFRY_ARCH_x86_64) || defined(BELFRY_ARCH_aarch64)
#include "capture/probe/bpf/scope.h"
#include "capture/profile/bpf/python.h"

struct {
    __uint(type, BPF_MAP_TYPE_RINGBUF);  // the loader sets the size
} samples SEC(".maps");
BPF_MAP(lost_samples, BPF_MAP_TYPE_ARRAY, __u32, __u64, 1, 0);

/// Leaves them 0 for a 32-bit program, and before Linux 5.15.
static __always_inline void read_user_registers(struct Sample* sample) {
    sample->pc = sample->sp = sample->fp = sample->lr = 0;
    if (!bpf_core_enum_value_exists(enum bpf_func_id, BPF_FUNC_task_pt_regs)) return;
    const struct pt_regs___profile* user = (void*)bpf_task_pt_regs(bpf_get_current_task_btf());
#if defined(BELFRY_ARCH_x86_64)
    if (user->cs == 0x23) return;  // __USER32_CS
    sample->pc = user->ip;
    sample->fp = user->bp;
#else
    if (user->pstate & 0x10) return;  // PSR_MODE32_BIT
    sample->pc = user->pc;
    sample->fp = user->regs[29];
    sample->lr = user->regs[30];
#endif
    sample->sp = user->sp;
}

/// Returns the size of the scratch's tail. A page that the program has never touched is unreadable, and becomes zeros.
GLOBAL_FUNCTION int copy_user_stack(void) {
    struct Scratch* s = own_scratch();
    if (!s) return 0;
    __u64 frames = s->sample.python_frames;
    KEEP_IN_REGISTER(frames);
    if (frames > PYTHON_FRAMES_MAX) return 0;
    const __u64 offset = frames * sizeof(struct PythonFrame);
    if (!s->sample.sp) return offset;
    const char* from = (const char*)(s->sample.sp & ~(__u64)(STACK_PAGE_BYTES - 1));
    int size = 0;
    for (int at = 0; at < STACK_PAGES_MAX * STACK_PAGE_BYTES; at += STACK_PAGE_BYTES) {
        if (bpf_probe_read_user(s->tail + offset + at, STACK_PAGE_BYTES, from + at) == 0) size = at + STACK_PAGE_BYTES;
    }
    return offset + size;
}

static __always_inline bool report_sample(void* context) {
    struct Scratch* s = own_scratch();
    if (!s) return false;
    struct Sample* sample = &s->sample;
    sample->time_ns = bpf_ktime_get_ns();
    sample->process.start_ns = current_start_ns();
    sample->process.pid = current_pid();
    sample->process.exec_id = sampled_task()->self_exec_id;
    sample->python_stack_address = sample->flags = sample->python_frames = 0;
    // The helper zeroes what it does not fill, also on an error.
    const long user_bytes = bpf_get_stack(context, sample->user, sizeof(sample->user), BPF_F_USER_STACK);
    const long kernel_bytes = bpf_get_stack(context, sample->kernel, sizeof(sample->kernel), 0);
    if (user_bytes <= 0 && kernel_bytes <= 0) return false;
    read_user_registers(sample);

    __u64 tail_bytes = 0;
    if (bpf_ringbuf_query(&samples, BPF_RB_AVAIL_DATA) > bpf_ringbuf_query(&samples, BPF_RB_RING_SIZE) / 2) {
        sample->flags = sample_reduced;
    } else {
        copy_python_frames();
        tail_bytes = copy_user_stack();
    }
    KEEP_IN_REGISTER(tail_bytes);
    if (tail_bytes > sizeof(s->tail)) return false;
    return bpf_ringbuf_output(&samples, sample, sizeof(*sample) + tail_bytes, BPF_RB_NO_WAKEUP) == 0;
}

static __always_inline void count_lost_sample(void) {
    const __u32 zero = 0;
    __u64* lost = bpf_map_lookup_elem(&lost_samples, &zero);
    if (lost) __sync_fetch_and_add(lost, 1);
}

static __always_inline bool is_kernel_thread(void) {
    return bpf_get_current_task_btf()->flags & PF_KTHREAD;  // includes the idle task
}

SEC("perf_event")
int sample_cpu(void* context) {
    if (!in_scope()) return 0;
    if (!is_kernel_thread() && !report_sample(context)) count_lost_sample();
    return 0;
}
#endif
