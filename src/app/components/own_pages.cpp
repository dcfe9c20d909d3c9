#include "app/components/own_pages.h"

#include "api/belfry/route_list.h"
#include "api/belfry/routes.h"
#include "api/mcp/tools.h"
#include "app/demo/demo.h"
#include "app/exposure.h"
#include "app/process_stats.h"
#include "audit/requests.h"
#include "http/route_table.h"

namespace belfry::app {
namespace {

constexpr int64_t HOUSEKEEPING_MS = 1'000;
constexpr int64_t MINUTE_TURNS = 60;
constexpr int64_t STARTUP_TURNS = 15;  // by then the existing log files have usually been read

http::Response reload_answer(const Status& done) {
    if (!done.ok()) return http::error_response(done.error());
    http::Response out;
    out.content_type = "text/plain; charset=utf-8";
    out.body = "Reloaded.\n";
    return out;
}

}  // namespace

void OwnPagesComponent::add_routes(http::Router& router) {
    api::add_belfry_routes(router, {.clock = shared_.clock,
                                    .server = shared_.server,
                                    .status = status_,
                                    .history = history_,
                                    .host = uses_.collectors.host(),
                                    .demo_runs = [this] { return Demo::is_on(uses_.catalog.catalog()); },
                                    .authenticator = uses_.identity.authenticator(),
                                    .catalog = uses_.catalog.catalog(),
                                    .changes = uses_.catalog.changes()});
    api::mcp::add_routes(router, audit::with_audit_hook(access_policy(shared_.config), *shared_.audit_log),
                         shared_.clock);
    api::add_route_list(router);
    const auto reload = [](OwnPagesComponent* self, const http::Request&) {
        return reload_answer(self->all_.reload());
    };
    const http::RouteTable<OwnPagesComponent*> rows = {
        {"POST PUT", "/-/reload", "server.manage", reload},
    };
    http::add_routes(router, this, rows, {.also_below = "/prometheus"});
}

Status OwnPagesComponent::listen() {
    measure_process(shared_.server.start_ms);
    housekeeping_.emplace("housekeeping", HOUSEKEEPING_MS, [this, turn = int64_t{0}]() mutable { keep_house(++turn); });
    return {};
}

void OwnPagesComponent::keep_house(int64_t turn) {
    measure_process(shared_.server.start_ms);
    const api::StatusFacts now = status_.facts();
    history_.sample(now, shared_.clock.now_ms());
    gauges_.show(now, shared_.clock.monotonic_ms());
    const auto& queries = shared_.config.query.all_memory;
    if (turn % MINUTE_TURNS == STARTUP_TURNS) freed_memory_.release(queries && queries->used() > 0);
    if (turn == STARTUP_TURNS) release_start_code();  // again, after the first collections and evaluations
    if (!shared_.readiness.reasons().empty()) return;
    all_.for_each([&](Component& component) {
        component.every_second();
        if (turn % MINUTE_TURNS == 0) component.every_minute();
    });
}

}  // namespace belfry::app
