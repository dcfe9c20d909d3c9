#include "app/components/fleet.h"

#include "api/pixie/script_library.h"
#include "base/log.h"
#include "fleet/routes.h"
#include "resource/service.h"

#include <algorithm>

namespace belfry::app {
namespace {

constexpr int64_t NEVER_EXPIRED_MS = INT64_MAX / 2;  // a sign-in time: schedules outlive sessions and password changes
constexpr int64_t FLEET_TICK_MS = 500;
constexpr int64_t PUBLISH_MS_MAX = 15'000;
constexpr int64_t SCHEDULE_POLL_MS = 200;

fleet::AgentFacts own_host_of(const Shared& shared) {
    const ingest::host::HostConfig& host = shared.config.host;
    if (!host.enabled) return {};
    const std::string& name = host.instance.empty() ? shared.server.node : host.instance;
    return {.id = fleet::agent_id_of(ingest::host::read_small_file(host.root + "/etc/machine-id"), name), .name = name};
}

}  // namespace

FleetComponent::FleetComponent(Shared& shared, Uses uses)
    : shared_(shared),
      uses_(uses),
      registry_(
          {shared.clock, uses.catalog.catalog(), uses.catalog.changes(), shared.config.fleet, own_host_of(shared)}),
      scheduler_(
          uses.pxl.parts(),
          [this] { return shared_.leadership.may_act(); },
          [this](std::string_view user, std::string_view tenant, http::Identity& out) {
              return uses_.identity.service().describe_session(user, NEVER_EXPIRED_MS, tenant, out);
          }),
      gauges_(uses.metrics.sink("fleet")) {}

void FleetComponent::add_routes(http::Router& router) {
    fleet::add_registry_routes(router, registry_, [this] { return uses_.pxl.server_pins(); });
    uses_.catalog.resources().add(pixie::script_kind());
    uses_.catalog.resources().add(scheduler_.schedule_kind());
    uses_.catalog.resources().add(scheduler_.destination_kind());
    pixie::add_schedule_routes(router, scheduler_);
}

bool FleetComponent::has_documents(std::string_view kind) const {
    return !uses_.catalog.catalog().snapshot()->documents(kind)->empty();
}

void FleetComponent::every_second() {
    if (!ticks_ && (has_documents(fleet::RegisteredAgent::KIND) || has_documents(pixie::Schedule::KIND)))
        ticks_.emplace("fleet", FLEET_TICK_MS, [this] { tick(); });
    while (schedule_threads_.size() < pixie::Scheduler::THREADS && has_documents(pixie::Schedule::KIND))
        schedule_threads_.emplace_back("pxl-schedule", SCHEDULE_POLL_MS, [this] {
            while (scheduler_.run_next()) {
            }
        });
}

void FleetComponent::tick() {
    if (!shared_.leadership.may_act()) return;
    if (shared_.clock.monotonic_ms() < next_publish_ms_) return;
    next_publish_ms_ = shared_.clock.monotonic_ms() + std::min(shared_.config.fleet.heartbeat_ms(), PUBLISH_MS_MAX);
    Status done;
    for (const Status& step : {publish(), registry_.maintain()})
        if (!step.ok()) done = step;
    if (!done.ok() && !is_failing_)
        log_warn("fleet", "cannot record the state of agents or schedules; retrying",
                 {{"error", done.error().message}});
    is_failing_ = !done.ok();
}

Status FleetComponent::publish() {
    fleet::Gauges current;
    registry_.add_gauges(current);
    scheduler_.add_gauges(current);
    return gauges_.write(std::move(current), shared_.clock.now_ms());
}

void FleetComponent::stop() {
    scheduler_.cancel();
    schedule_threads_.clear();
    ticks_.reset();
}

}  // namespace belfry::app
