#pragma once

#include "base/result.h"

#include <functional>
#include <string_view>

namespace belfry::capture {

enum class Privilege {
    tracing,  // tracepoints and perf events: CAP_BPF and CAP_PERFMON, or CAP_SYS_ADMIN
    uprobes,  // CAP_SYS_ADMIN and CAP_SYS_PTRACE
};

/// Call before any bpf() or perf_event_open(): systemd's system call filter kills a process that merely tries.
[[nodiscard]] Status check_privilege(Privilege privilege);
/// What an operator does to grant it.
[[nodiscard]] std::string_view privilege_remedy(Privilege privilege);

/// Runs `action` in a forked child and returns whether the child survived it. `prepare` runs first, in this process,
/// with the child's PID. `action` may only make system calls, because the other threads' locks stay held in the child.
[[nodiscard]] Result<bool> child_survives(const std::function<Status(int pid)>& prepare,
                                          const std::function<void()>& action);

}  // namespace belfry::capture
