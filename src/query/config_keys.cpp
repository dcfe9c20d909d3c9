#include "query/config_keys.h"

#include "query/budget.h"

namespace belfry::query {

using namespace schema;

Keys<BudgetLimits> query_keys() {
    return {
        count_key("query.samples_max", "samples", {0, 1'000'000'000'000}, &BudgetLimits::samples_max,
                  "Maximum number of samples, log lines or spans that a query may read. 0 disables the limit."),
        count_key("query.series_max", "series", {0, 1'000'000'000}, &BudgetLimits::series_max,
                  "Maximum number of series that a query may select. 0 disables the limit."),
        bytes_key("query.memory_bytes_max", {0, 1024 * GIB}, &BudgetLimits::memory_bytes_max,
                  "Maximum estimated memory per query. The default is capped at a quarter of the available memory. 0 "
                  "disables the limit."),
        bytes_key(
            "query.all_memory_bytes_max", {0, 1024 * GIB}, &BudgetLimits::all_memory_bytes_max,
            "Maximum estimated memory of all concurrent queries. 0 uses 40% of the memory of the machine or cgroup."),
        bytes_key("query.cache_bytes_max", {0, 1024 * GIB}, &BudgetLimits::cache_bytes_max,
                  "Size of the result cache, which counts toward query.all_memory_bytes_max. The default is capped at "
                  "1/32 of "
                  "the available memory. 0 disables the cache."),
        duration_key("query.wall_max", {0, DAY}, &BudgetLimits::wall_ms_max, "Query timeout. 0s disables it."),
    };
}

}  // namespace belfry::query
