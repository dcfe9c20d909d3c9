#pragma once

#include "app/component.h"
#include "app/host_facts.h"
#include "datapath/metrics.h"
#include "ingest/host/listener.h"
#include "ingest/self/listener.h"

#include <optional>

namespace belfry::app {

class ForwardComponent;

/// What Belfry reads by itself: this host, and its own counters.
class CollectorComponent final : public Component {
  public:
    CollectorComponent(Shared& shared, datapath::Metrics& metrics, const ForwardComponent* forwarding = nullptr)
        : shared_(shared), metrics_(metrics), forwarding_(forwarding) {}

    [[nodiscard]] const api::HostSource& host() const { return *host_facts_; }

    [[nodiscard]] Status open() override;
    void start() override;
    void every_second() override { start(); }
    void stop() override;

  private:
    Shared& shared_;
    datapath::Metrics& metrics_;
    const ForwardComponent* const forwarding_;
    const int64_t opened_ms_ = shared_.clock.monotonic_ms();
    std::once_flag started_;
    std::optional<ingest::host::HostCollector> host_;
    std::optional<HostFacts> host_facts_;
    std::optional<ingest::self::SelfCollector> self_;
};

}  // namespace belfry::app
