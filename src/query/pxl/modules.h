#pragma once

#include "query/pxl/script_value.h"

#include <string_view>

namespace belfry::pxl {

/// The names that need no import: `str`, `int`, `float`, `bool` and `list`.
[[nodiscard]] ScriptScope& make_root_scope(Compilation& compilation);

/// A module that is implemented in C++: `px` or `pxtrace`.
[[nodiscard]] Result<ScriptScope*> make_native_module(Compilation& compilation, std::string_view name);

}  // namespace belfry::pxl
