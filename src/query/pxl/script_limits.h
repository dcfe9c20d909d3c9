#pragma once

#include <cstddef>
#include <cstdint>

namespace belfry::pxl {

// The limits of the compiler. They bound its time, memory and stack, and are listed in docs/reference/pxl.md.

inline constexpr size_t SCRIPT_BYTES_MAX = 256 << 10;
inline constexpr size_t SCRIPT_NESTING_MAX = 200;     // of the syntax tree, and of a column expression
inline constexpr size_t CALL_DEPTH_MAX = 32;          // functions are inlined, so recursion never ends
inline constexpr size_t INTERPRETER_DEPTH_MAX = 400;  // nested expressions of all active calls
inline constexpr size_t COMPILE_STEPS_MAX = 200'000;  // expressions evaluated and plan columns created
inline constexpr size_t TERM_SIZE_MAX = 5000;         // operations in one column expression
inline constexpr size_t CONSTANT_BYTES_MAX = 64 << 10;
inline constexpr size_t PLAN_DEPTH_MAX = 500;
inline constexpr size_t PLAN_NODES_MAX = 10'000;
inline constexpr size_t PLAN_OUTPUTS_MAX = 100;
inline constexpr size_t FRAME_COLUMNS_MAX = 500;
inline constexpr size_t SCRIPT_NAME_BYTES_MAX = 200;  // of a variable, column or output table
inline constexpr size_t REFERENCE_ARGUMENTS_MAX = 16;
inline constexpr uint64_t OUTPUT_ROWS_SETTING_MAX = 1'000'000;

}  // namespace belfry::pxl
