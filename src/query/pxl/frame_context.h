#pragma once

#include "query/pxl/script_value.h"

#include <string_view>

namespace belfry::pxl {

/// `df.ctx[key]`: the metadata function for the first column of the frame that identifies a process, pod or service.
[[nodiscard]] Result<Term> context_term(Compilation& compilation, const DataFrame& frame, std::string_view key);

}  // namespace belfry::pxl
