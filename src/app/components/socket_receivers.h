#pragma once

#include "app/component.h"
#include "datapath/logs.h"
#include "datapath/metrics.h"
#include "datapath/traces.h"
#include "ingest/graphite/listener.h"
#include "ingest/jaeger/agent.h"
#include "ingest/statsd/listener.h"
#include "ingest/xray/listener.h"

#include <memory>

namespace belfry::app {

/// Protocols with ports of their own: Graphite, statsd, Jaeger's agent and X-Ray's daemon. What comes before the log is
/// replayed waits in their queues.
class SocketReceiverComponent final : public Component {
  public:
    SocketReceiverComponent(Shared& shared, datapath::Metrics& metrics, datapath::Traces& traces, datapath::Logs& logs)
        : shared_(shared), metrics_(metrics), traces_(traces), logs_(logs) {}

    [[nodiscard]] Status open() override;
    [[nodiscard]] Status listen() override;
    [[nodiscard]] std::vector<std::string> not_open() const override;
    void start() override;
    void add_status(api::StatusFacts& out) const override;
    void stop() override;

  private:
    Shared& shared_;
    datapath::Metrics& metrics_;
    datapath::Traces& traces_;
    datapath::Logs& logs_;
    std::unique_ptr<ingest::graphite::GraphiteReceiver> graphite_;  // from `listen` on
    std::unique_ptr<ingest::statsd::StatsdReceiver> statsd_;
    std::unique_ptr<ingest::DatagramReceiver> jaeger_;
    std::unique_ptr<ingest::DatagramReceiver> xray_;
};

}  // namespace belfry::app
