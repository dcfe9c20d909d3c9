#pragma once

#include "model/alarm.h"
#include "query/promql/ast.h"

#include <string>

namespace belfry::api {

// The query of one alarm: its definition's query, restricted to the series with the alarm's labels. A label becomes a
// matcher wherever that cannot change the series' value. Other labels, such as those made by label_replace, are
// selected from the result with `and on (...)`.

[[nodiscard]] std::string promql_for_labels(const promql::Expr& value, const model::Dimensions& labels);
[[nodiscard]] std::string logql_for_labels(const std::string& value, const model::Dimensions& labels);

}  // namespace belfry::api
