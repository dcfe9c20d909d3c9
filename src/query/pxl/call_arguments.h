#pragma once

#include "query/pxl/script_value.h"

#include <string_view>
#include <vector>

namespace belfry::pxl {

/// Leaves one positional argument per parameter, as `Builtin::run` expects.
[[nodiscard]] Status match_arguments(const Builtin& builtin, CallArguments& arguments);
/// One value per parameter, with defaults applied and annotations checked.
[[nodiscard]] Result<std::vector<ScriptValue>> match_arguments(const ScriptFunction& function, CallArguments arguments);

/// The argument of an entry point. Without a type it is a string.
[[nodiscard]] Result<ScriptValue> parse_argument(Compilation& compilation,
                                                 std::string_view text,
                                                 const ScriptType* type);

}  // namespace belfry::pxl
