#pragma once

#include "capture/probe/bpf_object.h"
#include "capture/pxtrace/compiler.h"

#include <map>
#include <span>
#include <string>

// The kernel's interfaces for loading and attaching a generated program. Closing a descriptor reverses the operation.

namespace belfry::pxtrace {

using capture::UniqueFd;

/// A FindTracepoints that reads tracefs. Belfry does not mount it.
[[nodiscard]] Result<std::map<std::string, std::string>> find_tracefs_events(const AttachPoint& point);

/// The scope filter tests the current task, which in an interrupt is unrelated to the event. So with a scope other
/// than `host`, this fails unless the probe is known to fire only on behalf of the current task.
[[nodiscard]] Status check_task_context(const AttachPoint& point, const capture::Scope& scope);
/// Fails without the privileges or the kernel feature that the probe needs.
[[nodiscard]] Status check_probe_support(const AttachPoint& point);

[[nodiscard]] Result<UniqueFd> load_probe(const CompiledProbe& probe,
                                          std::span<const UniqueFd> maps,
                                          std::span<const bpf_insn> scope_function);
[[nodiscard]] Result<UniqueFd> attach_kernel_probe(const CompiledProbe& probe, int program_fd);
[[nodiscard]] Result<UniqueFd> attach_user_probe(const capture::UprobeTarget& target, int program_fd);

}  // namespace belfry::pxtrace
