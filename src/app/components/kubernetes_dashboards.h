#pragma once

#include "app/component.h"
#include "app/components/catalog.h"
#include "app/kubernetes/object_watch.h"
#include "app/periodic.h"

#include <mutex>
#include <optional>
#include <vector>

namespace belfry::app {

/// Applies the dashboards in ConfigMaps as resources, on the leader. Each entry is a set of its own, so an invalid one
/// keeps its previous version and does not block the others.
class KubernetesDashboardComponent final : public Component {
  public:
    KubernetesDashboardComponent(Shared& shared, CatalogComponent& catalog) : shared_(shared), catalog_(catalog) {}

    void ready() override;
    void add_status(api::StatusFacts& out) const override;
    void stop() override { poller_.reset(); }

  private:
    void sync(ObjectWatch::Snapshot snapshot);

    Shared& shared_;
    CatalogComponent& catalog_;
    std::optional<ObjectWatch> watch_;
    int64_t resync_at_ms_ = 0;  // monotonic
    mutable std::mutex mutex_;  // guards findings_
    std::vector<FileFinding> findings_;
    std::optional<Periodic> poller_;
};

}  // namespace belfry::app
