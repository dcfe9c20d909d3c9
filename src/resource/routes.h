#pragma once

#include "http/router.h"

namespace belfry::resource {

class Service;

/// /api/v1/belfry/resources. `service` outlives the routes.
void add_resource_routes(http::Router& router, const Service& service);

}  // namespace belfry::resource
