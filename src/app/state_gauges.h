#pragma once

#include "api/belfry/status_sources.h"
#include "base/counter.h"

#include <map>
#include <memory>
#include <string>

namespace belfry::app {

/// What alarms on Belfry itself ask about that no folder counts: how far consumers are behind, and the disk's state.
/// One thread.
class StateGauges {
  public:
    void show(const api::StatusFacts& facts);

  private:
    struct OfConsumer {
        explicit OfConsumer(const std::string& consumer);
        Gauge lag;
        Gauge stopped;
    };
    std::map<std::string, std::unique_ptr<OfConsumer>> consumers_;
    Gauge disk_{"belfry_disk_guard",
                "Disk space state of the data directory: 0 OK, 1 low, 2 full (writes are rejected)."};
};

}  // namespace belfry::app
