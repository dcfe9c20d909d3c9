#pragma once

#include "ingest/kubernetes/informer.h"
#include "ingest/scrape/config.h"

#include <memory>
#include <string>

namespace belfry::ingest::scrape {

/// The informers of one entry of kubernetes_sd_configs. Never waits for the API server. One thread at a time.
class KubernetesDiscovery {
  public:
    KubernetesDiscovery(std::shared_ptr<const KubernetesSource> source, kubernetes::Informers& shared)
        : source_(std::move(source)), shared_(&shared) {}

    /// Starts the informers on the first call. True if the targets or the error may have changed.
    [[nodiscard]] bool refresh(Clock& clock);
    /// Visits nothing until every kind has been listed, because a target's labels would otherwise change.
    void visit_groups(const GroupVisitor& visit) const;
    [[nodiscard]] const std::string& error() const { return state_.error; }

  private:
    [[nodiscard]] Status start(Clock& clock);

    std::shared_ptr<const KubernetesSource> source_;
    kubernetes::Informers* shared_;  // outlives this
    kubernetes::InformerList informers_;
    kubernetes::ListWatch::State state_;
};

}  // namespace belfry::ingest::scrape
