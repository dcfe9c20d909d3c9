#pragma once

#include "base/result.h"
#include "http/message.h"
#include "query/trace_source.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::haystack {

// Searches of Haystack as TraceQL. Fields are serviceName, operationName, duration (us), error and any attribute. Those of the
// first level may each be met by another span, those of a tree below it are met by one.
//
//   TracesSearchRequest   1 fields*   2 startTime us   3 endTime us   4 limit      5 filterExpression
//   TraceCountsRequest    1 fields*   2 startTime us   3 endTime us   4 interval   5 filterExpression
//   ExpressionTree        1 operator (0 AND, 1 OR)   2 operands*   3 isSpanLevelExpression
//   Operand               1 field   2 expression
//   Field                 1 name   2 value   3 operator (0 =, 1 >, 2 <, 3 !=)

enum class Comparison : uint8_t { equal, greater, less, not_equal };

struct Field {
    std::string name;
    std::string value;
    Comparison comparison = Comparison::equal;
};
/// Read once, and only if a search filters by such a name.
struct LazyNames {
    using Names = std::vector<query::TraceSource::Seen>;
    std::function<Result<Names>()> read = [] { return Names(); };
    mutable std::optional<Names> names = {};
};
/// Haystack ignores the case of these names.
struct KnownNames {
    LazyNames services;
    LazyNames operations;
};
/// The condition that a span meets; "" for a field without a value, which asks for nothing.
[[nodiscard]] Result<std::string> condition_of(const Field& field, const KnownNames& known);

struct Search {
    std::string query = "{ true }";
    int64_t from_us = 0;
    int64_t to_us = 0;
    int64_t number = 0;  // the limit or the interval
};
/// One of the two requests. `invalid` for what is none.
[[nodiscard]] Result<Search> read_search(std::string_view message, const KnownNames& known = {});

/// As Haystack's pages ask: `service=x&error=true&duration=>1000&spanLevelFilters=["{...}"]&startTime=&endTime=`.
[[nodiscard]] Result<Search> read_search(const http::Params& query,
                                         std::string_view name_of_number,
                                         int64_t fallback,
                                         const KnownNames& known = {});

}  // namespace belfry::haystack
