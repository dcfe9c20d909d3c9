#pragma once

#include "query/pxl/script_value.h"

#include <string_view>

namespace belfry::pxl {

/// The names that need no import: `str`, `int`, `float`, `bool` and `list`.
[[nodiscard]] ScriptScope& make_root_scope(Compilation& compilation);

/// A module that is implemented in C++: `px` or `pxtrace`.
[[nodiscard]] Result<ScriptScope*> make_native_module(Compilation& compilation, std::string_view name);

/// The function behind `px.script_reference` with these parameters; null if there is none.
[[nodiscard]] const Function* find_script_reference(std::span<const table::Type> parameters);

}  // namespace belfry::pxl
