#pragma once

#include "base/counter.h"

namespace belfry::query::stats {

inline Counter cache_reused_steps{"belfry_query_cache_reused_steps_total",
                                  "Steps of range queries that were served from the result cache"};
inline Counter cache_evaluated_steps{"belfry_query_cache_evaluated_steps_total",
                                     "Steps of cacheable range queries that had to be evaluated"};

}  // namespace belfry::query::stats
