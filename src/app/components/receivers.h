#pragma once

#include "app/component.h"
#include "datapath/logs.h"
#include "datapath/metrics.h"
#include "datapath/traces.h"
#include "ingest/traces/writer.h"

#include <vector>

namespace belfry::app {

/// Protocols that bring samples, spans and lines by HTTP: a row each in receivers.cpp.
class ReceiverComponent final : public Component {
  public:
    ReceiverComponent(Shared& shared, datapath::Traces& traces, datapath::Logs& logs, datapath::Metrics& metrics)
        : shared_(shared), traces_(traces), logs_(logs), metrics_(metrics) {}

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override;

  private:
    Shared& shared_;
    datapath::Traces& traces_;
    datapath::Logs& logs_;
    datapath::Metrics& metrics_;
    std::vector<ingest::ReceiverStats*> stats_;  // of each protocol
};

}  // namespace belfry::app
