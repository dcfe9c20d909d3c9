#include "app/components/collectors.h"

#include "app/components/forwarding.h"
#include "app/node_name.h"

namespace belfry::app {
namespace {

uint64_t received_samples(const ingest::Receivers& receivers) {
    uint64_t total = 0;
    for (const ingest::ReceiverSnapshot& r : receivers.snapshot())
        total += r.records_total;
    return total;
}

}  // namespace

Status CollectorComponent::open() {
    const auto sink = [this](std::string_view id) {
        return forwarding_ == nullptr ? metrics_.sink(id) : forwarding_->with_bypass(metrics_.sink(id), id == "host");
    };
    auto config = shared_.config.host;
    // The kernel's host name may not be unique in a cluster, nor stable in a container.
    const bool has_own_name = shared_.cluster != nullptr || shared_.server.node != node_name();
    if (has_own_name && config.instance.empty()) config.instance = shared_.server.node;
    host_.emplace(shared_.clock, config, sink("host"), shared_.receivers.add("host", "This host", "this machine"),
                  [this] { return received_samples(shared_.receivers); });
    host_facts_.emplace(host_->live());
    // In a cluster, Belfry's own metrics belong to the node.
    const bool uses_node_name = shared_.cluster != nullptr || config.instance.empty();
    self_.emplace(shared_.clock, shared_.config.self, uses_node_name ? shared_.server.node : config.instance,
                  sink("self"), shared_.receivers.add("self", "Belfry itself", "this process"));
    return {};
}

void CollectorComponent::start() {
    // Until new shards accept writes, the first samples would count as rejected.
    constexpr int64_t SHARDS_WAIT_MS = 30'000;
    if (shared_.clock.monotonic_ms() - opened_ms_ < SHARDS_WAIT_MS && shared_.shard_health &&
        !shared_.shard_health().is_writable)
        return;
    std::call_once(started_, [this] {
        if (shared_.config.host.enabled) host_->start();
        if (shared_.config.self.enabled) self_->start();
    });
}

void CollectorComponent::stop() {
    std::call_once(started_, [] {});
    host_->stop();
    self_->stop();
}

}  // namespace belfry::app
