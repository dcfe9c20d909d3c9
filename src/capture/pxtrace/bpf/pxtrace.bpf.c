// The part of a dynamic tracepoint that is written in C.
#if defined(BELFRY_ARCH_x86_64) || defined(BELFRY_ARCH_aarch64)
#include "capture/probe/bpf/scope.h"

/// Never attached: its relocated instructions are appended to every generated program, which calls them first.
/// Returns 0 outside the scope, and otherwise the PID plus 1.
SEC("raw_tp")
long scope_function(void* context) {
    if (!in_scope()) return 0;
    return (long)current_pid() + 1;
}

/// For check_kernel_allows_uretprobes.
SEC("uretprobe")
int return_canary(void* context) {
    return 0;
}
#endif
