#pragma once

#include "query/budget.h"
#include "store/shelf/read_context.h"

#include <memory>

namespace belfry::query {

/// Turns corrupt and lost data into warnings. Where there is no response to carry them (`warnings` is null, as for a rule, or
/// the response is already being streamed), a corrupt block fails the read.
[[nodiscard]] store::ReadContext context_of(std::shared_ptr<Warnings> warnings);
/// The same, and charges the read's memory to `budget`, which outlives the read.
[[nodiscard]] store::ReadContext context_of(Budget& budget);
/// For a read without a budget, on the thread of its request.
[[nodiscard]] store::ReadContext context_of_request();

}  // namespace belfry::query
