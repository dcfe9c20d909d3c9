// The made-up fleet: is it there, start it, remove it.
#include "api/belfry/routes.h"
#include "base/json.h"
#include "http/route_table.h"

namespace belfry::api {
namespace {

http::Response state_answer(const DemoControl& demo) {
    const DemoState state = demo.state();
    JsonWriter json;
    json.begin_object().field("running", state.running).field("series", state.series).key("since_ms");
    if (state.since_ms)
        json.integer(*state.since_ms);
    else
        json.null();
    json.end_object();
    return http::json_response(json.take());
}

/// The demo's own targets: one answers, one does not, as in life.
http::Response exporter(DemoControl* const& demo, const http::Request& request) {
    const auto name = request.path_params.find("name");
    auto text = demo->exposition(name == request.path_params.end() ? "" : name->second);
    if (!text) return http::error_response(503, "unavailable", "simulated failure of a demo exporter");
    http::Response out;
    out.content_type = "text/plain; version=0.0.4; charset=utf-8";
    out.body = *std::move(text);
    return out;
}

http::Response state(DemoControl* const& demo, const http::Request&) {
    return state_answer(*demo);
}

Result<http::Response> start(DemoControl* const& demo, const http::Request& request) {
    TRY(demo->start(request.identity.user));
    return state_answer(*demo);
}

Result<http::Response> remove(DemoControl* const& demo, const http::Request& request) {
    TRY(demo->remove(request.identity.user));
    return state_answer(*demo);
}

http::Response inbox(DemoControl* const& demo, const http::Request&) {
    return demo->state().running ? http::empty_response()
                                 : http::error_response(404, "not_found", "demo mode is disabled");
}

}  // namespace

void add_demo_routes(http::Router& router, DemoControl& demo) {
    using http::Access;
    const http::RouteTable<DemoControl*> rows = {
        {"GET", "/api/v1/belfry/demo", Access::read, state},
        {"POST", "/api/v1/belfry/demo", "server.manage", start},
        {"DELETE", "/api/v1/belfry/demo", "server.manage", remove},
        // invented numbers, and an inbox that keeps nothing: this server's scraper and notifier call them without a key
        {"GET", "/api/v1/belfry/demo/exporter/:name", Access::open, exporter},
        {"POST", "/api/v1/belfry/demo/inbox", Access::open, inbox, {.plain_body = true}},
    };
    http::add_routes(router, &demo, rows);
}

}  // namespace belfry::api
