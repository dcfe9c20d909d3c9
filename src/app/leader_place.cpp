#include "app/leader_place.h"

#include "http/route_table.h"

namespace belfry::app {

Status LeaderPlace::make() {
    component_ = &construct();
    Status opened = component_->open();
    if (!opened.ok()) {
        component_ = nullptr;
        destruct();
        return opened;
    }
    if (route_count_ > 0) {
        routes_ = std::make_unique<http::Router>();
        component_->add_routes(*routes_);
        INVARIANT(routes_->routes().size() == route_count_, "a component has the same routes in each leadership");
    }
    return opened;
}

void LeaderPlace::admit() {
    admits_ = true;
}

void LeaderPlace::close() {
    if (component_ == nullptr) return;
    admits_ = false;
    { const std::unique_lock nobody(mutex_); }
    component_->stop();
}

void LeaderPlace::destroy() {
    routes_.reset();  // its handlers refer to the component
    if (std::exchange(component_, nullptr) != nullptr) destruct();
}

void LeaderPlace::add_routes(http::Router& router) {
    routes_ = std::make_unique<http::Router>();
    component_->add_routes(*routes_);
    route_count_ = routes_->routes().size();
    for (size_t i = 0; i < route_count_; ++i) {
        const http::Route& route = routes_->routes()[i];
        http::add_row(router, route.method,
                      {.pattern = route.pattern,
                       .access = route.access,
                       .handler = [this, i](const http::Request& request) { return answer(i, request); },
                       .options = route.options},
                      {});
    }
}

http::Response LeaderPlace::answer(size_t route, const http::Request& request) const {
    http::Response out;
    const bool answered = use([&](Component&) {
        out = routes_->routes()[route].handler(request);
        INVARIANT(!out.more, "what comes later would outlive the component");
    });
    if (answered) return out;
    out = http::error_response(503, "unavailable", "this node is not the cluster leader; try again");
    out.set_header("Retry-After", "1");
    out.set_header(NOT_HERE, "1");
    return out;
}

}  // namespace belfry::app
