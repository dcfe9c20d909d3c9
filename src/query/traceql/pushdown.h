#pragma once

#include "query/trace_source.h"
#include "query/traceql/ast.h"

#include <vector>

namespace belfry::traceql {

/// What some span of every matching trace must meet, so that a store need not read the others. Status and kind are integers
/// of their enums. An array meets a condition when one of its elements does, and so do events and links. The texts lie in
/// the query.
[[nodiscard]] std::vector<query::SpanCondition> conditions_of(const Query& query);
/// The same with its regular expressions, which stop rejecting values when the query is canceled. `budget` outlives the result.
[[nodiscard]] std::vector<query::SpanCondition> conditions_of(const Query& query, const query::Budget& budget);
/// Every span that the query finds meets all of them.
[[nodiscard]] bool asks_for_single_spans(const Query& query);

}  // namespace belfry::traceql
