#pragma once

#include "base/clock.h"
#include "http/fwd.h"
#include "query/budget.h"

namespace belfry::insight {

class Analyzer;

/// The references outlive the router.
struct InsightApi {
    const Clock& clock;
    const Analyzer& analyzer;
    query::BudgetLimits limits;
};

void add_insight_routes(http::Router& router, const InsightApi& api);

}  // namespace belfry::insight
