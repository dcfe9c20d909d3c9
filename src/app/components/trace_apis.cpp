#include "app/components/trace_apis.h"

#include "api/belfry/services.h"
#include "api/export/routes.h"
#include "api/trace_api.h"

namespace belfry::app {

void TraceApiComponent::add_routes(http::Router& router) {
    api::add_trace_apis(router, {.source = traces_.source(),
                                 .clock = shared_.clock,
                                 .limits = shared_.config.query,
                                 .metrics = &queries_.engine(),
                                 .archive = &archive_,
                                 .logs = &logs_.source()});
    api::add_export_routes(router, {logs_.source(), traces_.source(), shared_.clock, shared_.config.query});
    api::add_service_routes(router,
                            {.engine = queries_.engine(), .clock = shared_.clock, .limits = shared_.config.query});
}

}  // namespace belfry::app
