#pragma once

#include "query/context.h"
#include "query/pxl/deferred_columns.h"
#include "query/pxl/environment.h"
#include "query/pxl/row_selection.h"

namespace belfry::pxl {

/// What the operators of one `Execution::run` share. It outlives them.
struct RunContext {
    const Environment& environment;
    query::Context& query;
    UsedEntries used_entries;  // scratch space; not valid across a push to another operator
    DeferredColumns deferred = {};
};

}  // namespace belfry::pxl
