#pragma once

#include "base/result.h"
#include "query/context.h"
#include "query/pxl/compiler.h"

namespace belfry::pxl {

/// The first half of `compile`. The plan can be executed, and is the reference for what the optimized one must return.
[[nodiscard]] Result<Plan> compile_unoptimized(const Script& script,
                                               const Environment& environment,
                                               query::Context& context,
                                               SourcePosition& error_position);

/// Pushes filters and limits down, gives scans their hints, shares identical subplans, prunes unused columns and merges
/// maps. It fails only when the query is canceled or times out.
[[nodiscard]] Status optimize(Plan& plan, query::Context& context);

}  // namespace belfry::pxl
