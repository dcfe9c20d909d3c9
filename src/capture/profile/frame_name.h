#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace belfry::capture {

inline constexpr size_t SYMBOL_BYTES_MAX = 1024;  // the demangler rejects longer names
inline constexpr size_t FRAME_NAME_BYTES_MAX = 512;
inline constexpr std::string_view UNKNOWN_FRAME = "[unknown]";

/// A symbol as a frame of a folded stack: demangled, valid UTF-8, without semicolons and control characters, and
/// truncated to FRAME_NAME_BYTES_MAX with "...".
[[nodiscard]] std::string frame_name(std::string_view symbol);

}  // namespace belfry::capture
