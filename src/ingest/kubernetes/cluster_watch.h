#pragma once

#include "ingest/kubernetes/informer.h"

#include <memory>
#include <string>
#include <vector>

namespace belfry::ingest::kubernetes {

/// The informers behind object state and events: one per kind and namespace, reading with `read_state`. Any thread.
class ClusterWatch {
  public:
    struct Scope {
        bool state = false;
        bool events = false;
        std::vector<std::string> namespaces;  // empty for all, with the cluster-scoped kinds
    };
    ClusterWatch(Clock& clock, const Cluster& cluster, const Scope& scope);

    [[nodiscard]] const InformerList& informers() const { return informers_; }
    /// nullptr if the object is unknown.
    [[nodiscard]] std::shared_ptr<const Object> find(Kind kind, const std::string& key) const;

  private:
    InformerList informers_;
};

}  // namespace belfry::ingest::kubernetes
