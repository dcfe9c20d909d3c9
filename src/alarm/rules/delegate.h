#pragma once

#include "query/promql/engine.h"

#include <functional>
#include <optional>
#include <string>

namespace belfry::alarm {

struct DelegatedQuery {
    bool is_logql = false;  // else PromQL
    std::string text;
    promql::QueryRange times;  // an instant query starts at its end
    promql::QueryOptions options;
};

/// Runs a query on another node. Nothing if that fails for any reason; the caller then runs it, and gets the exact error.
using Delegate = std::function<std::optional<promql::QueryResult>(const DelegatedQuery&, query::Context&)>;

}  // namespace belfry::alarm
