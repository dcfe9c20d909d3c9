#pragma once

#include "app/component.h"
#include "ingest/kubernetes/pod_index.h"

namespace belfry::app {

/// The pods of `host.kubernetes_node`; empty if that is not set. All callers share one watch. Call it while components open.
[[nodiscard]] ingest::kubernetes::PodSource node_pod_source(Shared& shared);

}  // namespace belfry::app
