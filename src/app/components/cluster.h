#pragma once

#include "app/component.h"
#include "cluster/links.h"

#include <memory>

namespace belfry::app {

/// The links to the other nodes of a cluster; nothing when this server is alone.
class ClusterComponent final : public Component {
  public:
    explicit ClusterComponent(Shared& shared) : shared_(shared) {}

    /// Null when this server is alone.
    [[nodiscard]] cluster::Links* links() { return links_.get(); }

    [[nodiscard]] Status open() override;

  private:
    void stop_serving();

    Shared& shared_;
    std::unique_ptr<cluster::Links> links_;  // until the log, which stands on it, is gone
};

}  // namespace belfry::app
