#pragma once

#include "query/pxl/script_value.h"

#include <cstdint>
#include <span>
#include <string_view>

namespace belfry::pxl {

/// Nanoseconds since the epoch, from an integer, a duration relative to now ("-5m"), or a date and time.
[[nodiscard]] Result<int64_t> as_time(const ScriptValue& value, std::string_view what, int64_t now_ns);

/// `px.now`, `px.minutes`, `px.parse_duration` and the other time functions that run in the compiler.
[[nodiscard]] std::span<const Builtin> time_builtins();

}  // namespace belfry::pxl
