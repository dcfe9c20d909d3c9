#pragma once

#include "store/trace/trace_merge.h"

#include <cstdint>
#include <string_view>
#include <vector>

namespace belfry::store {

/// The indexes, ascending, of the tenant's spans in `head` from index `first` on that are exact duplicates of spans in `older`.
/// A trace that is unreadable or not cached there has none. The caller must not hold the head's lock.
[[nodiscard]] std::vector<uint32_t> retried_spans(const SpanEpoch& head,
                                                  std::string_view tenant,
                                                  size_t first,
                                                  TraceMerge::Sources older);

}  // namespace belfry::store
