#pragma once

#include "query/context.h"
#include "store/shelf/read_context.h"

namespace belfry::query {

/// Charges a read's memory to `context`, which outlives the read, and turns corrupt and lost data into its warnings. Where no
/// response can carry them (as for a rule, or when the response is already being streamed), a corrupt block fails the read.
[[nodiscard]] store::ReadContext read_context(Context& context);

}  // namespace belfry::query
