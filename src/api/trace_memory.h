#pragma once

#include "base/result.h"
#include "model/span.h"
#include "query/budget.h"

#include <cstdint>
#include <functional>
#include <string>

namespace belfry::api {

/// A lower bound of a whole trace's size in any response format.
[[nodiscard]] uint64_t serialized_bytes_min(const model::SpanBatch& trace);

/// Makes room in `body` for a large trace as JSON. A string that grows is in memory twice while it is copied, whereas
/// unused capacity is not resident.
void reserve_for_json(std::string& body, const model::SpanBatch& trace);

/// Runs `serialize`, which writes the whole trace, and charges the size that it returns. The lower bound is charged
/// first, so that concurrent queries do not all allocate their responses before any of them is refused.
[[nodiscard]] Status charge_serialization(query::Budget& budget,
                                          const model::SpanBatch& trace,
                                          const std::function<size_t()>& serialize);

}  // namespace belfry::api
