// The CPU profiler: counts the stacks that a cpu-clock perf event interrupts. On other architectures it is empty.
#if defined(BELFRY_ARCH_x86_64) || defined(BELFRY_ARCH_aarch64)
#include "capture/probe/bpf/scope.h"
#include "capture/profile/bpf/samples.h"

BPF_MAP(stacks, BPF_MAP_TYPE_HASH, __u64, struct SampledStack, 1, 0);  // the loader sets the size
BPF_MAP(scratch, BPF_MAP_TYPE_PERCPU_ARRAY, __u32, struct SampledStack, 1, 0);
BPF_MAP(lost_samples, BPF_MAP_TYPE_ARRAY, __u32, __u64, 1, 0);

static __always_inline __u64 mix(__u64 hash, __u64 word) {
    hash = (hash ^ word) * 0x9E3779B97F4A7C15ULL;
    return hash ^ (hash >> 32);
}

static __always_inline bool count_stack(void* context) {
    const __u32 zero = 0;
    struct SampledStack* stack = bpf_map_lookup_elem(&scratch, &zero);
    if (!stack) return false;
    stack->count = 1;
    stack->start_ns = current_start_ns();
    stack->pid = current_pid();
    // The helper zeroes what it does not fill, also on an error.
    const long user_bytes = bpf_get_stack(context, stack->user, sizeof(stack->user), BPF_F_USER_STACK);
    const long kernel_bytes = bpf_get_stack(context, stack->kernel, sizeof(stack->kernel), 0);
    if (user_bytes <= 0 && kernel_bytes <= 0) return false;

    __u64 hash = mix(mix(0, stack->pid), stack->start_ns);
    for (int i = 0; i < USER_FRAMES_MAX; i++)
        hash = mix(hash, stack->user[i]);
    for (int i = 0; i < KERNEL_FRAMES_MAX; i++)
        hash = mix(hash, stack->kernel[i]);

    struct SampledStack* known = bpf_map_lookup_elem(&stacks, &hash);
    if (!known) return bpf_map_update_elem(&stacks, &hash, stack, BPF_NOEXIST) == 0;
    __sync_fetch_and_add(&known->count, 1);
    return true;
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
    if (!is_kernel_thread() && !count_stack(context)) count_lost_sample();
    return 0;
}
#endif
