#include "app/state_gauges.h"

namespace belfry::app {
namespace {

// Samples cannot be stored during an outage, so its duration is held until it has been stored and alerted on.
constexpr int64_t OUTAGE_HELD_MS = 600'000;

}  // namespace

StateGauges::OfConsumer::OfConsumer(const std::string& consumer)
    : lag("belfry_consumer_lag_seconds",
          "Age of the oldest record that a consumer has not applied.",
          {{"consumer", consumer}}),
      stopped("belfry_consumer_stopped", "1 when an error has stopped the consumer.", {{"consumer", consumer}}) {}

void StateGauges::show(const api::StatusFacts& facts, int64_t monotonic_ms) {
    for (const api::ConsumerFacts& consumer : facts.consumers) {
        auto& gauges = consumers_[consumer.id];
        if (!gauges) gauges = std::make_unique<OfConsumer>(consumer.id);
        gauges->lag.set(static_cast<double>(consumer.lag_ms) / 1000);
        gauges->stopped.set(consumer.state == api::ConsumerState::stopped ? 1 : 0);
    }
    disk_.set(static_cast<double>(facts.disk.guard));
    if (!facts.cluster) return;
    if (!cluster_) {
        cluster_ = std::make_unique<OfCluster>();
        cluster_->leader_seen_ms = monotonic_ms;
    }
    if (facts.cluster->has_leader) {
        cluster_->leader_seen_ms = monotonic_ms;
        if (monotonic_ms - cluster_->leader_missed_ms > OUTAGE_HELD_MS) cluster_->longest_outage_ms = 0;
    } else {
        cluster_->leader_missed_ms = monotonic_ms;
        cluster_->longest_outage_ms = std::max(cluster_->longest_outage_ms, monotonic_ms - cluster_->leader_seen_ms);
    }
    cluster_->leaderless.set(static_cast<double>(cluster_->longest_outage_ms) / 1000);
    cluster_->has_leader.set(facts.cluster->has_leader ? 1 : 0);
    cluster_->unreachable.set(static_cast<double>(facts.cluster->unreachable.size()));
}

}  // namespace belfry::app
