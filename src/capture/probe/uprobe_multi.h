#pragma once

#include "base/result.h"
#include "capture/probe/bpf_object.h"

// Multi-uprobe links (Linux 6.6), which libbpf 1.1 does not support. The kernel detaches them concurrently, whereas it
// detaches perf events one at a time under a global lock.

namespace belfry::capture {

/// The expected attach type of a program for such a link.
constexpr uint32_t UPROBE_MULTI_ATTACH_TYPE = 48;  // BPF_TRACE_UPROBE_MULTI

[[nodiscard]] bool kernel_supports_uprobe_multi();

/// Selects multi-uprobe links for the uprobe programs of an object that is not loaded yet. False if it has no such
/// program or the kernel is too old.
[[nodiscard]] bool prepare_uprobe_multi(bpf_object* object);

struct FunctionRange {
    uint64_t offset = 0;  // in the file
    uint64_t size = 0;
};
/// `not_found` if the file does not define the function.
[[nodiscard]] Result<FunctionRange> find_elf_function(const std::string& path, std::string_view function);

/// The offset of the target in its file. `not_found` if the file does not define the function.
[[nodiscard]] Result<uint64_t> uprobe_file_offset(const UprobeTarget& target);

/// Closing the descriptor detaches the program. `not_found` if the file does not define the function.
[[nodiscard]] Result<UniqueFd> attach_uprobe_multi(int program_fd, const UprobeTarget& target);
/// The same at several offsets, which replace the target's own.
[[nodiscard]] Result<UniqueFd> attach_uprobe_multi(int program_fd,
                                                   const UprobeTarget& target,
                                                   std::span<const uint64_t> offsets);

}  // namespace belfry::capture
