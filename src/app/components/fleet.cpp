#include "app/components/fleet.h"

#include "base/log.h"
#include "fleet/routes.h"

#include <algorithm>

namespace belfry::app {
namespace {

constexpr int64_t FLEET_TICK_MS = 500;
constexpr int64_t PUBLISH_MS_MAX = 15'000;
constexpr int64_t SCHEDULE_POLL_MS = 200;

constexpr std::pair<std::string_view, alarm::Watches> WATCHED_KINDS[] = {
    {fleet::RegisteredAgent::KIND, alarm::Watches::agents},
    {fleet::Monitor::KIND, alarm::Watches::monitors},
    {pixie::Schedule::KIND, alarm::Watches::schedules}};

}  // namespace

FleetComponent::FleetComponent(Shared& shared, Uses uses)
    : shared_(shared),
      uses_(uses),
      registry_({shared.clock, uses.catalog.catalog(), uses.catalog.changes(), shared.config.fleet}),
      monitors_({shared.clock, uses.catalog.catalog(), uses.catalog.changes(), registry_,
                 [this] { return server_monitors_.results(); }}),
      scheduler_(uses.pxl.parts(), [this] { return shared_.leadership.may_act(); }),
      gauges_(uses.metrics.sink("fleet")) {}

void FleetComponent::add_routes(http::Router& router) {
    fleet::add_agent_routes(router, registry_, monitors_, [this] { return uses_.pxl.server_pins(); });
    fleet::add_monitor_routes(router, monitors_, shared_.clock);
    pixie::add_schedule_routes(router, scheduler_);
}

bool FleetComponent::has_documents(std::string_view kind) const {
    return !uses_.catalog.catalog().snapshot()->documents(kind)->empty();
}

void FleetComponent::every_second() {
    if (!ticks_ && std::any_of(std::begin(WATCHED_KINDS), std::end(WATCHED_KINDS),
                               [&](const auto& watched) { return has_documents(watched.first); }))
        ticks_.emplace("fleet", FLEET_TICK_MS, [this] { tick(); });
    while (schedule_threads_.size() < pixie::Scheduler::THREADS && has_documents(pixie::Schedule::KIND))
        schedule_threads_.emplace_back("pxl-schedule", SCHEDULE_POLL_MS, [this] {
            while (scheduler_.run_next()) {
            }
        });
}

void FleetComponent::tick() {
    if (!shared_.leadership.may_act()) return;
    server_monitors_.assign(monitors_.assigned_to(std::nullopt, fleet::SERVER_LOCATION));
    if (shared_.clock.monotonic_ms() < next_publish_ms_) return;
    next_publish_ms_ = shared_.clock.monotonic_ms() + std::min(shared_.config.fleet.heartbeat_ms(), PUBLISH_MS_MAX);
    Status done;
    for (const Status& step : {publish(), monitors_.save_outages(), registry_.maintain(), create_alarms()})
        if (!step.ok()) done = step;
    if (!done.ok() && !is_failing_)
        log_warn("fleet", "cannot record the state of agents, monitors or schedules; retrying",
                 {{"error", done.error().message}});
    is_failing_ = !done.ok();
}

Status FleetComponent::publish() {
    fleet::Gauges current;
    registry_.add_gauges(current);
    monitors_.add_gauges(current);
    scheduler_.add_gauges(current);
    return gauges_.write(std::move(current), shared_.clock.now_ms());
}

Status FleetComponent::create_alarms() {
    if (!shared_.config.alarm_desk.ready_made) return {};
    const auto snapshot = uses_.catalog.catalog().snapshot();
    for (const auto& [kind, what] : WATCHED_KINDS) {
        const auto documents = snapshot->documents(kind);
        for (const auto& entry : *documents) {
            const std::string& tenant = entry.second->tenant;
            if (tenants_with_alarms_.contains({tenant, what})) continue;
            TRY(alarm::make_ready_made_in(tenant, what, uses_.alarms.definitions(), uses_.catalog.catalog(),
                                          uses_.catalog.changes()));
            tenants_with_alarms_.emplace(tenant, what);
        }
    }
    return {};
}

void FleetComponent::stop() {
    scheduler_.cancel();
    schedule_threads_.clear();
    ticks_.reset();
}

}  // namespace belfry::app
