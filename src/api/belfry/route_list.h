#pragma once

#include "base/json.h"
#include "http/router.h"

namespace belfry::api {

/// GET /api/v1/belfry/routes: every route of this server with what it asks of the caller. `router` outlives its handlers.
void add_route_list(http::Router& router);

/// The fields that describe its action and placement.
void write_route_policy(JsonWriter& json, const http::Route& route);

}  // namespace belfry::api
