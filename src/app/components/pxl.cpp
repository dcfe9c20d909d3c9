#include "app/components/pxl.h"

#include "api/pixie/pixie_api.h"
#include "api/pixie/profile_route.h"
#include "api/pixie/telemetry_tables.h"
#include "base/time_units.h"
#include "notify/net_line.h"

namespace belfry::app {

void PxlComponent::add_routes(http::Router& router) {
    const pixie::PxlParts parts{
        .clock = shared_.clock,
        .limits = shared_.config.query,
        .catalog = uses_.catalog.catalog(),
        .changes = uses_.catalog.changes(),
        .captured_tables = [this] { return uses_.capture.tables(); },
        .metadata = [this] { return uses_.capture.metadata(); },
        .tracer = uses_.capture.tracer(),
        .telemetry_tables = {pixie::metrics_table(uses_.queries.source(), [this] { uses_.metrics.settle(); }),
                             pixie::logs_table(uses_.logs.source(), [this] { uses_.logs.settle(); }),
                             pixie::spans_table(uses_.traces.source(), [this] { uses_.traces.settle(); }),
                             pixie::alarms_table(uses_.alarms.store(), [this] { uses_.alarms.settle(); })},
        .ingest =
            [&router](const http::Request& request) {
                const http::Route* route = router.find(request.method, request.path).route;
                INVARIANT(route != nullptr, "the OTLP routes are always registered");
                return route->handler(request);
            },
        .fetch = [this](const http::Url& url, const http::FetchRequest& request,
                        const http::Identity& caller) -> Result<http::FetchResponse> {
            const auto& rules = shared_.config.notify;
            notify::Networks networks = TRY(notify::Networks::make(rules.allow_networks, rules.deny_networks));
            if (caller.role != http::Role::admin) networks.deny_unlisted_loopback();
            return notify::NetLine(shared_.clock, networks, -1).fetch(url, request);
        },
        .started_ns = ns_of_ms(shared_.server.start_ms),
        .version = shared_.server.version,
    };
    pixie::add_pxl_routes(router, parts);
    pixie::add_vizier_methods(router, parts);
    pixie::add_profile_route(router, parts, shared_.config.capture.profile_hz);
}

}  // namespace belfry::app
