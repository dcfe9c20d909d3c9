#pragma once

#include "query/pxl/plan.h"

namespace belfry::pxl {

/// Removes the columns that no output depends on, down to the scans.
void prune_columns(Plan& plan);

}  // namespace belfry::pxl
