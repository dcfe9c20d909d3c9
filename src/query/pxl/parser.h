#pragma once

#include "base/result.h"
#include "query/pxl/ast.h"

#include <string_view>

namespace belfry::pxl {

[[nodiscard]] Result<ScriptSyntax> parse_script(std::string_view script, SourcePosition& error_position);

}  // namespace belfry::pxl
