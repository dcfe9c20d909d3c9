#pragma once

#include "app/component.h"
#include "datapath/data_path.h"
#include "ingest/traces/writer.h"

#include <vector>

namespace belfry::app {

/// Protocols that bring samples, spans and lines by HTTP: a row each in receivers.cpp.
class ReceiverComponent final : public Component {
  public:
    /// With shards, the protocols that keep no state between requests run on every node, and the others on the leader.
    enum class Part { all, stateless, stateful };
    ReceiverComponent(Shared& shared, datapath::DataPath& path, Part part)
        : shared_(shared),
          traces_(path.traces()),
          logs_(path.logs()),
          metrics_(path.metrics()),
          blobs_(path.blobs()),
          part_(part) {}

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override;

  private:
    void add_uplink_route(http::Router& router);
    void add_follower_handlers();

    Shared& shared_;
    datapath::Traces& traces_;
    datapath::Logs& logs_;
    datapath::Metrics& metrics_;
    datapath::Blobs& blobs_;
    const Part part_;
    std::vector<ingest::ReceiverStats*> stats_;  // of each protocol; null if it is in the other part
};

}  // namespace belfry::app
