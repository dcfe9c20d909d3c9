#pragma once

#include "query/pxl/script_value.h"

namespace belfry::pxl {

/// The module `pxtrace`. As in Pixie, its functions take effect during compilation, because later lines need the table.
[[nodiscard]] Result<ScriptScope*> make_trace_module(Compilation& compilation);

}  // namespace belfry::pxl
