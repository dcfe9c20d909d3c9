#pragma once

#include "base/result.h"

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace belfry::capture {

enum class InstructionSet : uint8_t { x86_64, arm64 };

/// Instruction boundaries of one function, as offsets from its start.
struct ControlFlow {
    std::vector<uint64_t> returns;
    std::optional<uint64_t> after_first_branch;  // the instruction that follows the first conditional branch
    bool jumps_to_start = false;
};

/// Decodes a whole function. A breakpoint inside an instruction would corrupt the program, so this fails on any doubt: an
/// unknown instruction, a jump into an instruction, an indirect jump, a jump out of the function, or no return.
[[nodiscard]] Result<ControlFlow> decode_control_flow(InstructionSet set, std::string_view code);

}  // namespace belfry::capture
