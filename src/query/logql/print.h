#pragma once

#include "query/logql/ast.h"

#include <string>

namespace belfry::logql {

/// The query in one line, as it parses again: for `format_query` and for comparing queries.
[[nodiscard]] std::string print(const Query& query);
[[nodiscard]] std::string print(const model::Matchers& streams);
[[nodiscard]] std::string print(const LineQuery& lines);
[[nodiscard]] std::string print(const RangeAggregation& range);

}  // namespace belfry::logql
