#pragma once

#include "kafka/broker.h"

#include <set>
#include <string>

namespace belfry::app {

/// Rejects the producers of tenants that exceed their share of `kafka.bytes_max` (`queue::SharedUse`). One thread.
class KafkaTenantSize {
  public:
    /// Both outlive it.
    KafkaTenantSize(kafka::Broker& broker, queue::Queue& queue) : broker_(broker), queue_(queue) {}

    void tick();

  private:
    kafka::Broker& broker_;
    queue::Queue& queue_;
    std::set<std::string> rejected_;  // tenants
};

}  // namespace belfry::app
