#pragma once

#include "capture/profile/eh_frame.h"

namespace belfry::capture {

inline constexpr size_t UNWOUND_FRAMES_MAX = 256;

/// What is known about an instruction address.
struct CodeLocation {
    bool is_code = false;            // in executable memory
    std::optional<UnwindRule> rule;  // without one, the code is assumed to keep a frame pointer
};

struct UnwindRegisters {
    uint64_t pc = 0;
    uint64_t sp = 0;
    uint64_t fp = 0;
    uint64_t lr = 0;  // arm64 only
};

/// The user-mode state of a sampled thread.
struct ThreadSnapshot {
    bool is_arm64 = false;
    UnwindRegisters registers;  // all 0 if unknown
    uint64_t memory_address = 0;
    std::string_view memory;  // a copy of the top of the stack
    /// The kernel's walk along the frame pointers, leaf first. It continues a stack beyond the copy.
    std::span<const uint64_t> frame_pointer_chain;
};

struct UnwoundStack {
    std::vector<uint64_t> addresses;       // leaf first
    std::vector<uint64_t> stack_pointers;  // of the first frames, as far as they are known
    bool truncated = false;                // the outermost frames are missing
};

/// A caller's frame holds the return address, which can already belong to the next function.
[[nodiscard]] inline uint64_t instruction_address(std::span<const uint64_t> frames, size_t index) {
    return index == 0 ? frames[index] : frames[index] - 1;
}

/// Uses a frame's rule where there is one, and otherwise its frame pointer. Of the copied memory, only addresses of
/// code reach the result.
[[nodiscard]] UnwoundStack unwind_stack(const ThreadSnapshot& thread,
                                        const std::function<CodeLocation(uint64_t address)>& locate);

}  // namespace belfry::capture
