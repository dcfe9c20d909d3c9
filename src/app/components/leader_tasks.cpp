#include "app/components/leader_tasks.h"

#include "app/delegated_rules.h"
#include "app/delegated_scrapes.h"

namespace belfry::app {

LeaderTaskComponent::LeaderTaskComponent(Shared& shared, datapath::Metrics& metrics, QueryComponent& queries)
    : shared_(shared), metrics_(metrics), queries_(queries) {}

LeaderTaskComponent::~LeaderTaskComponent() = default;

void LeaderTaskComponent::start() {
    shard::LeaderTasks* const tasks = shared_.leader_tasks;
    if (tasks == nullptr) return;
    scrapes_ = std::make_unique<ScrapeWorker>(shared_.clock, shared_.config.scrape, metrics_.sink("scrape"));
    tasks->set_handler(shard::LeaderTask::scrape,
                       [this](std::string_view request, const auto& /*canceled*/) { return scrapes_->serve(request); });
    tasks->set_handler(shard::LeaderTask::rule_query, [this](std::string_view request, const auto& canceled) {
        return serve_rule_query({queries_.engine(), nullptr, &queries_.lines()}, queries_.own_limits(), shared_.clock,
                                request, canceled);
    });
}

void LeaderTaskComponent::every_minute() {
    if (scrapes_) scrapes_->forget_idle_targets();
}

void LeaderTaskComponent::stop() {
    if (shared_.leader_tasks == nullptr) return;
    for (const shard::LeaderTask task : {shard::LeaderTask::scrape, shard::LeaderTask::rule_query})
        shared_.leader_tasks->set_handler(task, nullptr);
}

}  // namespace belfry::app
