#include "app/components/agent.h"

#include "api/pixie/distributed_run.h"
#include "base/log.h"

#include <algorithm>

namespace belfry::app {

Status AgentComponent::open() {
    if (shared_.config.agent.managed && shared_.config.forward.to.empty())
        return make_error(Code::invalid, "agent.managed requires forward.to");
    return {};
}

void AgentComponent::start() {
    const config::Config& config = shared_.config;
    if (!config.agent.managed) return;
    ManagedAgent::Options options{.url = config.forward.to,
                                  .key = config.forward.to_key,
                                  .key_file = config.forward.to_key_file,
                                  .asid = uses_.capture.metadata()->asid,
                                  .describe = [this](fleet::Heartbeat& out) { describe(out); }};
    if (config.capture.enabled && config.agent.scripts)
        options.handler = pixie::fragment_handler(uses_.pxl, config.agent.payloads);
    Result<std::unique_ptr<ManagedAgent>> started = ManagedAgent::start(config, options);
    if (!started.ok()) return log_error("fleet", "cannot register as an agent", {{"error", started.error().message}});
    const std::lock_guard lock(mutex_);
    agent_ = *std::move(started);
}

void AgentComponent::set_findings(const std::vector<api::ProblemFacts>& findings) {
    // Heartbeats have their own fields for what concerns delivery.
    const auto found = std::ranges::find_if(findings, [](const api::ProblemFacts& one) {
        return (one.is_error || one.alerts) && one.check != model::HealthCheck::forwarding &&
               one.check != model::HealthCheck::lag && (one.tenant.empty() || one.tenant == model::DEFAULT_TENANT);
    });
    const std::lock_guard lock(finding_mutex_);
    finding_ = found == findings.end() ? "" : found->sentence;
}

void AgentComponent::describe(fleet::Heartbeat& out) const {
    {
        const std::lock_guard lock(finding_mutex_);
        out.finding = finding_;
    }
    out.probes = uses_.capture.probes();
    const std::vector<queue::ConsumerStatus> consumers = uses_.wal.snapshot().consumers;
    const std::vector<forward::DestinationStatus> destinations = uses_.forwarding.destinations();
    // A loss outranks the other findings, and its counts are newer than the last health check.
    if (std::string loss = forward::describe_overflow(destinations, "forward.keep_bytes"); !loss.empty())
        out.finding = std::move(loss);
    for (const forward::DestinationStatus& destination : destinations) {
        if (out.problem.empty()) out.problem = destination.delivery_error();
        if (out.rejection.empty() && destination.has_recent_loss) out.rejection = destination.rejection;
        if (destination.backlog) {
            out.backlog_records += destination.backlog->records;
            out.backlog_age_ms = std::max(out.backlog_age_ms, destination.backlog->age_ms);
            continue;
        }
        for (const queue::ConsumerStatus& consumer : consumers) {
            if (consumer.name != destination.consumer || consumer.end <= consumer.position) continue;
            out.backlog_records += consumer.end - consumer.position;
            out.backlog_age_ms = std::max(out.backlog_age_ms, consumer.lag_ms);
        }
    }
}

void AgentComponent::add_status(api::StatusFacts& out) const {
    const std::lock_guard lock(mutex_);
    // Every tenant sees this, so the server's address and response appear only in the log.
    if (agent_ && !agent_->problem().empty())
        out.problems.push_back({.sentence = "This agent's heartbeat or script channel is failing; see its log.",
                                .check = model::HealthCheck::forwarding});
}

}  // namespace belfry::app
