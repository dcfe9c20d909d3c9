#pragma once

#include "ingest/kubernetes/informer.h"
#include "ingest/kubernetes/pod_index.h"

#include <memory>
#include <mutex>
#include <string>

namespace belfry::ingest::kubernetes {

/// Services are not matched to pods if `services` is empty.
[[nodiscard]] PodIndex index_pods(const Objects& pods, const Objects& services);

/// Watches the pods of one node. Any thread.
class NodePods {
  public:
    /// `with_services` also watches the Services of all namespaces, which cannot be selected by node.
    NodePods(Clock& clock, const Cluster& cluster, const std::string& node, bool with_services);

    /// Null until the first list of pods has completed or failed. The pointer changes only with the content.
    [[nodiscard]] std::shared_ptr<const PodIndex> index();
    /// Empty while the watches work.
    [[nodiscard]] std::string error() const { return combined_state(informers_).error; }

  private:
    InformerList informers_;  // pods, then services

    std::mutex mutex_;  // guards both below
    uint64_t version_ = 0;
    std::shared_ptr<const PodIndex> index_;
};

}  // namespace belfry::ingest::kubernetes
