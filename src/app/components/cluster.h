#pragma once

#include "app/component.h"
#include "cluster/node_context.h"

#include <memory>

namespace belfry::app {

/// Only in a cluster.
[[nodiscard]] cluster::NodeContext node_context(const Shared& shared);

/// The connections to the other nodes of a cluster; nothing on a single node.
class ClusterComponent final : public Component {
  public:
    explicit ClusterComponent(Shared& shared) : shared_(shared) {}

    [[nodiscard]] Status open() override;

  private:
    Shared& shared_;
    std::unique_ptr<cluster::Links> links_;  // outlives the Raft logs, which use it
};

}  // namespace belfry::app
