#pragma once

#include "app/component.h"
#include "app/components/config_files.h"
#include "datapath/metrics.h"
#include "forward/forwarder.h"

#include <memory>

namespace belfry::app {

/// Sends samples on to other servers.
class ForwardComponent final : public Component {
  public:
    ForwardComponent(Shared& shared, queue::Queue& wal, datapath::Metrics& metrics, ConfigFileComponent& files)
        : shared_(shared), wal_(wal), metrics_(metrics), files_(files) {}

    /// On every node, so that a later error in the file does not keep it from taking over as the leader.
    static void remember_destinations(Shared& shared);

    /// For a collector of canonical labels on an agent: sends its samples from memory while either side's disk is full.
    [[nodiscard]] ingest::MetricSink with_bypass(ingest::MetricSink buffer, bool is_host) const;

    [[nodiscard]] Status open() override;
    void start() override { forwarder_->start(); }
    void add_status(api::StatusFacts& out) const override;
    void stop() override { forwarder_->stop(); }
    /// Any thread.
    [[nodiscard]] std::vector<forward::DestinationStatus> destinations() const { return forwarder_->status(); }

  private:
    [[nodiscard]] forward::Post post_while_leading(const forward::DestinationConfig& config,
                                                   Clock& clock,
                                                   int cancel_fd) const;
    Shared& shared_;
    queue::Queue& wal_;
    datapath::Metrics& metrics_;
    ConfigFileComponent& files_;
    std::unique_ptr<forward::Forwarder> forwarder_;
};

}  // namespace belfry::app
