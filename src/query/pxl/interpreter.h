#pragma once

#include "query/pxl/script_value.h"

namespace belfry::pxl {

/// Evaluates a script and its entry points. No rows are read: the result is the unoptimized `compilation.plan`.
[[nodiscard]] Status interpret(Compilation& compilation,
                               const ScriptSyntax& syntax,
                               const Script& script,
                               SourcePosition& error_position);

}  // namespace belfry::pxl
