#include "app/components/checks.h"

#include "app/agent_checks.h"
#include "base/log.h"
#include "ingest/http_answer.h"

namespace belfry::app {

Status CheckComponent::open() {
    std::vector<std::string> warnings;
    auto config = shared_.config.agent;
    if (config.hostname.empty()) config.hostname = shared_.server.node;
    if (files_ != nullptr) {
        config.checks_file = files_->path("agent.checks_file", config.checks_file);
        config.checks_dir = files_->path("agent.checks_dir", config.checks_dir);
    }
    auto scheduled = TRY(load_checks(config, shared_.clock, warnings));
    std::erase_if(scheduled, [this](const ingest::agent::ScheduledCheck& check) {
        return ingest::agent::looks_at_itself(check.plugin) != (looks_ == Looks::at_itself);
    });
    if (looks_ == Looks::at_others) warnings.clear();  // they have been said
    for (const std::string& warning : warnings)
        log_warn("agent", "a check configuration file has unsupported settings", {{"what", warning}});
    stats_ = &shared_.receivers.add("agent", "Checks", "");
    runner_ = std::make_unique<ingest::agent::CheckRunner>(
        shared_.clock, std::move(scheduled),
        [this](const std::string& plugin, const ingest::agent::Measurements& found) { write(plugin, found); });
    return {};
}

void CheckComponent::write(const std::string& plugin, const ingest::agent::Measurements& measurements) {
    if (looks_ == Looks::at_others && !shared_.leadership.may_act()) return;  // another node checks them now
    ingest::WireBatch batch;
    std::deque<std::string> storage;
    to_batch(measurements, batch, storage);
    const auto outcome = looks_ == Looks::at_itself ? metrics_.sink("agent")(batch) : metrics_.write(batch, "agent");
    if (!outcome.ok()) return stats_->refused("not_written", measurements.size(), outcome.error().message, plugin);
    ingest::report_refusals(*outcome, *stats_);
    stats_->accepted(measurements.size() - outcome->rejected_samples, 0, plugin);
}

}  // namespace belfry::app
