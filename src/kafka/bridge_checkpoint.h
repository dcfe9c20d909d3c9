#pragma once

#include "kafka/broker.h"

#include <string>

namespace belfry::kafka {

/// The local copy of the offsets that a bridge commits on an external cluster. The bridge saves it before each commit, and
/// it is part of a backup. So a committed offset that is ahead of it shows that the data directory was restored.
class BridgeCheckpoint {
  public:
    /// The broker outlives it.
    BridgeCheckpoint(Broker& broker, std::string name) : broker_(broker), group_{"", std::move(name)} {}

    /// Has all earlier saves, on a follower too.
    [[nodiscard]] Result<Broker::Offsets> load() const;
    /// Durable when it returns. Other partitions keep their offsets.
    [[nodiscard]] Status save(const Broker::Offsets& offsets) const { return broker_.save_offsets(group_, offsets); }
    [[nodiscard]] const std::string& name() const { return group_.group; }

  private:
    Broker& broker_;
    const GroupKey group_;  // of no tenant, so no client can see or change it
};

}  // namespace belfry::kafka
