#include "api/belfry/routes.h"

#include "api/belfry/status.h"
#include "http/route_table.h"

namespace belfry::api {

void add_belfry_routes(http::Router& router, const BelfryParts& parts) {
    add_session_routes(router, parts);
    add_frame_routes(router, parts);
    add_status_routes(router, parts);
    add_key_routes(router, parts);
    add_dashboard_routes(router, parts);
}

void add_status_routes(http::Router& router, const BelfryParts& parts) {
    using http::Access;
    const auto resource = std::make_shared<StatusResource>(parts.clock, parts.server, parts.status, parts.history);
    const http::RouteTable<std::shared_ptr<const StatusResource>> rows = {
        {"GET",
         "/api/v1/belfry/status",
         Access::read,
         &StatusResource::status,
         {.skips_query_queue = true, .allows_stale_credentials = true}},
        {"GET", "/api/v1/belfry/receivers", Access::read, &StatusResource::receivers},
    };
    http::add_routes(router, resource, rows);
}

}  // namespace belfry::api
