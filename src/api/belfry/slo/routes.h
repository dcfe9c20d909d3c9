#pragma once

#include "api/belfry/services.h"
#include "catalog/catalog.h"

namespace belfry::api {

struct SloApi {
    ServiceApi metrics;
    const catalog::Catalog& catalog;  // outlives the router
};

/// /api/v1/belfry/slos: the objectives and their error budgets. They are changed as resources.
void add_slo_routes(http::Router& router, const SloApi& api);

}  // namespace belfry::api
