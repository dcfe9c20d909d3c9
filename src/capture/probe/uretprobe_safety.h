#pragma once

#include "base/result.h"
#include "capture/probe/bpf_object.h"

#include <cstdint>

namespace belfry::capture {

// A uretprobe replaces the return address on the traced process's stack. In the following cases that kills the process,
// so the checks must pass before one is attached.

/// Fails for a Go program, whose runtime moves stacks and aborts on a foreign return address (golang/go#22008), and for
/// a process whose executable cannot be inspected.
[[nodiscard]] Status check_process_allows_uretprobes(uint32_t pid);
/// The same for the probed file, which may be a library. Also fails if it uses C++ exceptions, because unwinding cannot pass
/// that address.
[[nodiscard]] Status check_file_allows_uretprobes(const std::string& path);

[[nodiscard]] bool is_go_file(const std::string& path);

/// On x86-64, Linux 6.11 and later return from a uretprobe through a system call. Kernels without the fix of 6.14 apply
/// seccomp filters to that call. This attaches `program`, a uretprobe, to a child of ours that has such a filter.
[[nodiscard]] Status check_kernel_allows_uretprobes(const BpfObject& object, const char* program);

}  // namespace belfry::capture
