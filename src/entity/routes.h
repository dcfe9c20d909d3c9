#pragma once

#include "http/router.h"

namespace belfry::entity {

class Index;

/// `entities` and `environments` below /api/v1/belfry. `index` outlives the router.
void add_entity_routes(http::Router& router, Index& index);

}  // namespace belfry::entity
