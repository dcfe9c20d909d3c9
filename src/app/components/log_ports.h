#pragma once

#include "app/component.h"
#include "datapath/logs.h"
#include "ingest/logs/line_receiver.h"

#include <memory>
#include <string>
#include <vector>

namespace belfry::app {

/// Protocols of logs with ports of their own. What comes before the log is replayed waits in their queues.
class LogPortComponent final : public Component {
  public:
    LogPortComponent(Shared& shared, datapath::Logs& logs) : shared_(shared), logs_(logs) {}

    [[nodiscard]] Status open() override;
    [[nodiscard]] Status listen() override;
    [[nodiscard]] std::vector<std::string> not_open() const override;
    void start() override;
    void stop() override;

  private:
    struct Port {
        std::unique_ptr<ingest::LineReceiver> receiver;
        std::string keys;  // of the configuration, that say where it listens
    };
    Shared& shared_;
    datapath::Logs& logs_;
    std::vector<Port> ports_;  // from `listen` on
};

}  // namespace belfry::app
